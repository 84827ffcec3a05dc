package org.steelworks.ops.workflow.finetune;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.run.report.HeldOutQuestions;

/**
 * Chooses the fine-tuning hyperparameters from the model size, the data size, the machine's speed and the time budget.
 *
 * @param method the method that the user requested
 * @param choosesLayers false if the user has set the adapter's layers or the run's length
 */
public record FinetuneRule(Model model, Data data, Method method, boolean choosesLayers) {

    private static final double USABLE_FRACTION = TimePlan.TARGET_FRACTION - ValidationPlan.TIME_FRACTION;

    /** Models with fewer parameters are too weak to benefit from LoRA, and need higher learning rates. */
    private static final long TINY_MODEL_PARAMETERS = 10_000_000;

    /** Above this token count, an adapter's capacity limits learning. */
    private static final double MAX_LORA_TOKENS = 20e6;

    /** Above this token count, all layers get an adapter. */
    private static final double MAX_UPPER_LAYER_TOKENS = 1e6;

    /** The target length of a packed sequence. Longer sequences waste compute on masked attention between examples. */
    private static final int PACKED_TOKENS = 512;

    private static final int MICRO_BATCH_TOKENS = 1024;

    /** With fewer tokens, a CPU worker spends much of a pass on reading the weights. */
    private static final int MIN_WORKER_TOKENS = 128;

    /** GPUs need large micro-batches to amortize the kernel launch overhead. */
    private static final int GPU_MICRO_BATCH_TOKENS = 8192;

    /** The prompts that a GPU answers together. Beyond them, the host's work for each row bounds the rate. */
    private static final int MAX_ROLLOUT_PROMPTS = 64;

    private static final int MIN_ROLLOUT_STEPS = 8;

    /** From this length on, the copies of a shared prefix would leave room for few examples in a packed sequence. */
    private static final int LONG_PREFIX_TOKENS = 48;

    /** The time of a pass with activation checkpointing, relative to one without. */
    private static final double CHECKPOINTING_COST = 1.5;

    /** Examples up to this length are never left out as outliers. */
    private static final int ALWAYS_KEPT_TOKENS = 256;

    /**
     * Answers up to this mean length, such as class labels, give little signal per example, so SFT runs more epochs.
     */
    private static final int SHORT_ANSWER_TOKENS = 16;

    /** If the greedy completion has at least this probability, most GRPO groups have identical rewards. */
    private static final double HIGH_CONFIDENCE = 0.9;

    public enum Method {
        AUTO,
        LORA,
        FULL,
        /** LoRA on a base in 4 bits. */
        QLORA
    }

    /**
     * The properties of the model to fine-tune.
     *
     * @param dense false for Steel-LLM's MoE layers, which support neither packing nor LoRA
     * @param trainedOnChatTokens whether the model was trained on the special tokens of the chat template
     * @param hasUntrainedTokens whether tokens were added to the model, and their rows have not been trained
     */
    record Model(
            long parameters,
            int hiddenSize,
            int contextLength,
            boolean dense,
            boolean trainedOnChatTokens,
            boolean hasUntrainedTokens) {
        boolean isTiny() {
            return parameters < TINY_MODEL_PARAMETERS;
        }
    }

    /**
     * @param examples the number of training examples, or of blocks for documents
     * @param heldOut the same for the held-out data
     * @param lengths the token counts of a sample of the examples, ascending
     * @param answerTokens the mean answer length
     * @param sharedPrefix the number of leading tokens that all examples have in common
     * @param heldOutLengths the token counts of the held-out examples, ascending; empty for documents
     * @param sampled whether the student samples answers for a teacher. The lengths then include those answers
     * @param packable whether a row may hold several examples
     * @param episodes null without an environment
     */
    @RecordBuilder
    record Data(
            RunKind kind,
            long examples,
            long heldOut,
            List<Integer> lengths,
            double answerTokens,
            int sharedPrefix,
            List<Integer> heldOutLengths,
            boolean sampled,
            boolean packable,
            Episodes episodes)
            implements FinetuneRuleDataBuilder.With {
        Data(
                RunKind kind,
                long examples,
                long heldOut,
                List<Integer> lengths,
                double answerTokens,
                int sharedPrefix,
                List<Integer> heldOutLengths) {
            this(kind, examples, heldOut, lengths, answerTokens, sharedPrefix, heldOutLengths, false, true, null);
        }

        Data(RunKind kind, long examples, long heldOut, List<Integer> lengths, double answerTokens) {
            this(kind, examples, heldOut, lengths, answerTokens, 0, List.of());
        }

        boolean hasShortAnswers() {
            return kind.imitatesAnswers() && answerTokens <= SHORT_ANSWER_TOKENS;
        }

        Data withoutPacking() {
            return withPackable(false);
        }

        boolean hasEpisodes() {
            return episodes != null;
        }

        /** Gives each example room for a sampled answer in place of its own, as far as the context allows. */
        Data withSampledAnswers(int newTokens, int contextLength) {
            int extra = Math.max(1, newTokens - (int) answerTokens);
            UnaryOperator<List<Integer>> grow = given -> given.stream()
                    .map(length -> Math.max(length + 1, Math.min(contextLength, length + extra)))
                    .toList();
            return new Data(
                    kind,
                    examples,
                    heldOut,
                    grow.apply(lengths),
                    newTokens,
                    sharedPrefix,
                    grow.apply(heldOutLengths),
                    true,
                    false,
                    episodes);
        }

        int lengthQuantile(double quantile) {
            return lengths.get((int) Math.ceil(quantile * lengths.size()) - 1);
        }
    }

    /**
     * The properties of an environment.
     *
     * @param groupsAtOnce how many groups of episodes it holds
     * @param hasEndlessTasks whether each epoch gives the rows other seeds
     */
    record Episodes(int groupsAtOnce, boolean hasEndlessTasks) {}

    /**
     * The settings that determine a step's time and memory.
     *
     * @param rows sequences per step
     * @param upperLayersOnly whether the adapter leaves out the lower half of the layers
     * @param nf4 whether the adapter's base is stored in 4 bits
     */
    @RecordBuilder
    record StepConfig(
            boolean lora,
            int length,
            int rows,
            int microBatch,
            boolean packed,
            boolean activationCheckpointing,
            boolean upperLayersOnly,
            boolean nf4)
            implements FinetuneRuleStepConfigBuilder.With {
        StepConfig(
                boolean lora, int length, int rows, int microBatch, boolean packed, boolean activationCheckpointing) {
            this(lora, length, rows, microBatch, packed, activationCheckpointing, false, false);
        }

        StepConfig inUpperLayers() {
            return withUpperLayersOnly(true);
        }

        StepConfig withBaseOf(Method trained) {
            return withNf4(trained == Method.QLORA);
        }

        StepConfig withBatch(int newRows, int newMicroBatch) {
            return with().rows(newRows).microBatch(newMicroBatch).build();
        }

        /** Returns this shape with the batch of a recipe, which includes the user's overrides. */
        StepConfig withBatchOf(RunSpec.Training run) {
            return with().length(run.data().sequenceLength())
                    .rows(run.train().globalBatch())
                    .microBatch(run.train().microBatch())
                    .build();
        }
    }

    /** Speed and memory estimates for the training hardware. */
    interface Machine {
        double stepSeconds(StepConfig shape);

        /** Empty if the shape fits into memory. */
        Optional<MemoryShortage> shortage(StepConfig shape);

        /** Returns the shape with the batch that the user's settings lead to. */
        default StepConfig withUserBatch(StepConfig shape) {
            return shape;
        }

        /** Returns the number of GPUs available for data parallelism, or 0 for CPU training. */
        int gpus();

        /** Returns the number of workers among which a packed LoRA batch may be split on this machine's CPU. */
        default int cpuWorkers() {
            return 1;
        }
    }

    /**
     * @param reasons explanations for the user, one line each
     * @param timeWarnings warnings about the time budget, which do not apply if the user sets the steps
     */
    record Choice(StepConfig shape, long steps, double learningRate, List<String> reasons, List<String> timeWarnings) {}

    /** @param method never {@link Method#AUTO} */
    private record MethodChoice(Method method, String reason) {
        String name(int rank) {
            String lora = "LoRA of rank " + rank;
            return method == Method.FULL
                    ? "full training"
                    : method == Method.LORA ? lora : "Q" + lora + ", on weights in 4 bits";
        }
    }

    /**
     * Chooses the hyperparameters.
     *
     * @param budgetSeconds the time limit of the whole command, in seconds
     * @param overheadSeconds the seconds already spent, plus those reserved for work other than training and validation
     * @throws IllegalArgumentException if most examples exceed the context length, the model does not fit in memory, or
     *     one step exceeds the time limit
     */
    Choice choose(Machine machine, double budgetSeconds, double overheadSeconds) {
        double seconds = Math.max(
                TimePlan.MIN_TRAINING_FRACTION * budgetSeconds, USABLE_FRACTION * budgetSeconds - overheadSeconds);
        int batchSize = batchSize(maxEpochs() * (double) data.examples());
        MethodChoice methodChoice = method(machine);
        StepConfig shape = fitShape(
                machine,
                methodChoice.method(),
                Math.min(batchSize, batchSize(FinetuneDefaults.MIN_STEPS * FinetuneDefaults.MIN_BATCH)));
        double totalExamples = Math.min(
                maxEpochs() * (double) data.examples(), seconds / machine.stepSeconds(shape) * examples(shape));
        if (method == Method.AUTO
                && methodChoice.method() != Method.FULL
                && totalExamples * (meanLength() - data.sharedPrefix()) > MAX_LORA_TOKENS
                && fits(machine, minMemoryShape(Method.FULL))) {
            methodChoice = new MethodChoice(Method.FULL, "there is more data and time than an adapter can use");
        }
        shape = fitShape(machine, methodChoice.method(), batchSize(totalExamples));
        if (shape.lora() && gainsFromCheaperSteps(totalExamples)) {
            // Cheaper steps may allow a larger batch.
            double moreExamples = seconds / machine.stepSeconds(shape.inUpperLayers()) * examples(shape);
            shape = fitShape(
                            machine,
                            methodChoice.method(),
                            batchSize(Math.min(maxEpochs() * (double) data.examples(), moreExamples)))
                    .inUpperLayers();
        }
        shape = withinTime(machine, shape, seconds);
        double secondsPerStep = machine.stepSeconds(shape);
        long maxSteps = maxSteps(shape);
        long usefulSteps = Math.min(data.hasEpisodes() ? MIN_ROLLOUT_STEPS : FinetuneDefaults.MIN_STEPS, maxSteps);
        // A larger budget also spends more on answers.
        long usefulMinutes = (long) Math.ceil((usefulSteps * secondsPerStep + overheadSeconds)
                / (USABLE_FRACTION - 2 * HeldOutQuestions.TIME_FRACTION)
                / 60);
        if (secondsPerStep > Math.max(seconds, budgetSeconds / 2)) {
            throw new IllegalArgumentException(format(
                    "one step takes about %.1f s, which does not fit into the time: give --minutes %d or"
                            + " more, or use a smaller model",
                    secondsPerStep, usefulMinutes));
        }
        long steps = Math.max(1, Math.min(maxSteps, (long) (seconds / secondsPerStep)));
        List<String> warnings = new ArrayList<>();
        if (steps < usefulSteps) {
            warnings.add(format(
                    "warning: the time allows only %d of the %d steps that a model needs to learn anything. For that,"
                            + " give --minutes %d or more, or use a smaller model",
                    steps, usefulSteps, usefulMinutes));
        }
        if (overheadSeconds + steps * secondsPerStep > budgetSeconds) {
            warnings.add(format(
                    "warning: downloading, loading and scoring the model take about %.0f s, so the command may take"
                            + " %.1f minutes in all",
                    overheadSeconds, (overheadSeconds + steps * secondsPerStep) / 60));
        }
        return new Choice(
                shape,
                steps,
                learningRate(shape),
                reasons(methodChoice, shape, steps, steps == maxSteps, secondsPerStep),
                warnings);
    }

    /** A short run that cannot read all its data learns more from further examples than from adapting lower layers. */
    private boolean gainsFromCheaperSteps(double totalExamples) {
        return choosesLayers
                && data.kind().readsAnswers()
                && totalExamples < data.examples()
                && totalExamples * meanLength() <= MAX_UPPER_LAYER_TOKENS;
    }

    /** Returns the step count at the epoch limit. */
    long maxSteps(StepConfig shape) {
        return steps(shape, maxEpochs());
    }

    long steps(StepConfig shape, double epochs) {
        return (long) Math.ceil(epochs * data.examples() / examples(shape));
    }

    ValidationPlan validation(StepConfig shape, double stepSeconds, double checkpointSeconds, double budgetSeconds) {
        // The time of validating on an example, relative to training on it.
        double costRatio = data.kind().hasRewards() ? 0.1 : data.sampled() ? 1 : 0.4;
        double batchShare = (double) shape.microBatch() / shape.rows();
        return ValidationPlan.of(
                budgetSeconds,
                data.heldOut(),
                batchShare * examples(shape),
                costRatio * batchShare * stepSeconds,
                checkpointSeconds);
    }

    /** Whether the run validates. The best step by the rewards of a few episodes would be an arbitrary one. */
    boolean validates(ValidationPlan validation, StepConfig shape) {
        return !data.hasEpisodes()
                || Math.min(data.heldOut(), (long) validation.batches() * shape.microBatch())
                        >= FinetuneDefaults.MIN_VALIDATION_EPISODES;
    }

    /**
     * Returns GRPO's sampling temperature.
     *
     * @param confidence the median probability of the starting model's greedy answers
     */
    static double temperature(double confidence) {
        return confidence >= HIGH_CONFIDENCE ? 2 : 1;
    }

    private MethodChoice method(Machine machine) {
        if (method != Method.AUTO) {
            return new MethodChoice(method, "you asked for it");
        }
        if (!model.dense()) {
            return new MethodChoice(Method.FULL, "LoRA does not support this model's mixture layers");
        }
        if (model.isTiny()) {
            return new MethodChoice(Method.FULL, "the model is too small to gain from LoRA");
        }
        if (!fits(machine, minMemoryShape(Method.FULL))) {
            return fits(machine, minMemoryShape(Method.LORA))
                    ? new MethodChoice(Method.LORA, "full training does not fit into memory")
                    : new MethodChoice(Method.QLORA, "neither full training nor LoRA fits into memory");
        }
        if (model.hasUntrainedTokens()) {
            return new MethodChoice(Method.FULL, "an adapter cannot train the rows of the model's added tokens");
        }
        if (!model.trainedOnChatTokens() && data.kind() != RunKind.PRETRAIN) {
            return new MethodChoice(
                    Method.FULL, "the model's embeddings must learn the turn markers of the chat format");
        }
        return new MethodChoice(
                Method.LORA, "it is faster than full training and learns as much from this amount of data");
    }

    /** Returns the sequence length that covers all examples except long outliers, which would slow down every step. */
    int maxLength() {
        if (data.hasEpisodes()) {
            return data.lengths().get(0);
        }
        if (data.lengthQuantile(0.5) > model.contextLength()) {
            throw new IllegalArgumentException(format(
                    "most examples are longer than the model's context of %,d tokens (the median is %,d): shorten or"
                            + " split them, or use a model with a longer context",
                    model.contextLength(), data.lengthQuantile(0.5)));
        }
        int outlierLimit = Math.max(ALWAYS_KEPT_TOKENS, data.lengthQuantile(0.95) * 3 / 2);
        int shortestHeldOut = data.heldOutLengths().stream().findFirst().orElse(0);
        if (shortestHeldOut > model.contextLength()) {
            throw new IllegalArgumentException(format(
                    "every held-out example is longer than the model's context of %,d tokens: give shorter ones with --validation",
                    model.contextLength()));
        }
        int limit = Math.min(Math.max(outlierLimit, shortestHeldOut), model.contextLength());
        int maxLength = data.lengths().stream()
                .filter(length -> length <= limit)
                .max(Integer::compare)
                .orElseThrow();
        // examples outside the sample may be a little longer
        int trainLength = data.kind() == RunKind.PRETRAIN || data.lengths().size() >= data.examples()
                ? maxLength
                : Math.min(limit, maxLength * 5 / 4);
        return data.heldOutLengths().stream().filter(length -> length <= limit).reduce(trainLength, Math::max);
    }

    private double meanLength() {
        int maxLength = maxLength();
        return data.lengths().stream()
                .filter(length -> length <= maxLength)
                .mapToInt(Integer::intValue)
                .average()
                .orElseThrow();
    }

    /** Limits the epochs, so that the model does not memorize the examples. */
    private int maxEpochs() {
        if (data.hasEpisodes() && data.episodes().hasEndlessTasks()) {
            return (int) Math.max(FinetuneDefaults.GRPO_EPOCHS, FinetuneDefaults.ENDLESS_TASKS / data.examples());
        }
        if (data.sampled()) {
            return FinetuneDefaults.GRPO_EPOCHS;
        }
        return switch (data.kind()) {
            case SFT -> data.hasShortAnswers() ? FinetuneDefaults.SHORT_ANSWER_EPOCHS : FinetuneDefaults.SFT_EPOCHS;
            case DPO -> FinetuneDefaults.DPO_EPOCHS;
            case GRPO -> FinetuneDefaults.GRPO_EPOCHS;
            default -> FinetuneDefaults.DOCUMENT_EPOCHS;
        };
    }

    /** Returns the batch size, a power of two, for a run that trains on {@code totalExamples} examples in total. */
    private int batchSize(double totalExamples) {
        int minBatch =
                switch (data.kind()) {
                    case PRETRAIN -> 1;
                    case GRPO -> data.hasEpisodes() ? 1 : 2;
                    default ->
                        totalExamples < FinetuneDefaults.MIN_BATCH * FinetuneDefaults.MIN_STEPS
                                ? FinetuneDefaults.MIN_BATCH / 2
                                : FinetuneDefaults.MIN_BATCH;
                };
        return Math.max(minBatch, Integer.highestOneBit((int)
                Math.min(FinetuneDefaults.MAX_BATCH, totalExamples / FinetuneDefaults.TARGET_STEPS)));
    }

    private StepConfig shape(boolean lora, int batchSize, int microBatchTokens, boolean activationCheckpointing) {
        boolean packed = data.kind().imitatesAnswers() && model.dense() && data.packable();
        int length = maxLength();
        int rows = batchSize;
        if (packed) {
            double tokens = (batchSize + 0.5) * meanLength();
            int targetLength = Math.max(length, (int) Math.min(PACKED_TOKENS, tokens));
            length = Math.min(model.contextLength(), (targetLength + 7) / 8 * 8);
            rows = Integer.highestOneBit((int) Math.max(1, Math.round(tokens / length)));
        }
        int microBatch = Math.min(rows, Integer.highestOneBit(Math.max(1, microBatchTokens / length)));
        return new StepConfig(
                lora,
                length,
                rows,
                data.kind().readsPromptsOnly() ? Math.min(2, microBatch) : microBatch,
                packed,
                activationCheckpointing);
    }

    private StepConfig minMemoryShape(Method trained) {
        return shape(trained != Method.FULL, 1, 1, true).withBaseOf(trained);
    }

    private StepConfig fitShape(Machine machine, Method trained, int batchSize) {
        boolean lora = trained != Method.FULL;
        StepConfig singleRow = shape(lora, batchSize, 1, false);
        Stream<StepConfig> preferredShapes = machine.gpus() == 0
                ? Stream.of(shape(lora, batchSize, MICRO_BATCH_TOKENS, false), singleRow)
                : gpuShapes(singleRow, machine.gpus());
        if (lora
                && singleRow.packed()
                && machine.cpuWorkers() > 1
                && batchSize > 1
                && batchSize * meanLength() >= machine.cpuWorkers() * MIN_WORKER_TOKENS) {
            StepConfig share = shape(true, batchSize / machine.cpuWorkers(), MICRO_BATCH_TOKENS, false);
            StepConfig split = new StepConfig(
                    true, share.length(), share.rows() * machine.cpuWorkers(), share.microBatch(), true, false);
            // If long examples set the row length, a second row would halve the number of steps.
            if (examples(split) <= 1.5 * batchSize) {
                preferredShapes = Stream.concat(Stream.of(split), preferredShapes);
            }
        }
        if (data.kind().readsPromptsOnly() && machine.gpus() > 0) {
            preferredShapes = rolloutShapes(singleRow, machine.gpus());
        }
        if (hasLongPrefix()) {
            preferredShapes = longPrefixShapes(lora, batchSize, machine.gpus());
        }
        return Stream.concat(preferredShapes, Stream.of(shape(lora, batchSize, 1, true), minMemoryShape(trained)))
                .map(shape -> withinCapacity(shape, machine.gpus()).withBaseOf(trained))
                .map(machine::withUserBatch)
                .filter(shape -> fits(machine, shape))
                .findFirst()
                .orElseThrow(() -> outOfMemoryError(machine, trained, false));
    }

    /** The micro-batches of all workers share the environment's sessions. */
    private StepConfig withinCapacity(StepConfig shape, int gpus) {
        if (!data.hasEpisodes()) {
            return shape;
        }
        int groups = Integer.highestOneBit(Math.max(1, data.episodes().groupsAtOnce() / Math.max(1, gpus)));
        int microBatch = Math.min(shape.microBatch(), groups);
        return shape.withBatch(gpus == 0 ? shape.rows() : shape.rows() / shape.microBatch() * microBatch, microBatch);
    }

    private boolean hasLongPrefix() {
        return data.kind().imitatesAnswers()
                && model.dense()
                && data.sharedPrefix() >= Math.max(LONG_PREFIX_TOKENS, meanLength() / 4);
    }

    /**
     * Returns candidate shapes for examples with a long shared prefix, fastest first. A micro-batch computes the prefix
     * once, so it takes many examples, one per row. If there is enough data, the batch grows until its examples cost
     * about as much as the prefix.
     */
    private Stream<StepConfig> longPrefixShapes(boolean lora, int batchSize, int gpus) {
        double prefix = data.sharedPrefix();
        double ownTokens = meanLength() - prefix;
        int largestBatch = batchSize(maxEpochs() * (double) data.examples());
        int rows = Math.max(batchSize, Math.min(largestBatch, Integer.highestOneBit((int) (prefix / ownTokens))));
        double tokenLimit = Math.max(4 * prefix, gpus == 0 ? MICRO_BATCH_TOKENS : GPU_MICRO_BATCH_TOKENS);
        int maxMicroBatch = Math.min(rows / Integer.highestOneBit(Math.max(1, gpus)), (int) (tokenLimit / ownTokens));
        return Stream.iterate(Integer.highestOneBit(Math.max(1, maxMicroBatch)), size -> size > 0, size -> size / 2)
                .flatMap(size -> Stream.of(false, true)
                        .map(checkpointing -> new StepConfig(lora, maxLength(), rows, size, false, checkpointing)))
                .sorted(Comparator.comparingDouble(shape -> (ownTokens + prefix / shape.microBatch())
                        * (shape.activationCheckpointing() ? CHECKPOINTING_COST : 1)));
    }

    /**
     * Returns candidate shapes for GRPO on GPUs, from the largest rollout batch down to one prompt. A decoding step takes
     * hardly longer for many rows, so the batch grows until the data gives too few steps.
     */
    private Stream<StepConfig> rolloutShapes(StepConfig singleRow, int gpus) {
        int workers = Integer.highestOneBit(gpus);
        int maxRows = (int) Math.max(
                singleRow.rows(),
                Math.min(
                        (long) MAX_ROLLOUT_PROMPTS * workers,
                        Long.highestOneBit(maxEpochs() * data.examples() / FinetuneDefaults.MIN_STEPS)));
        return Stream.of(false, true).flatMap(checkpointing -> Stream.iterate(
                        Math.max(1, Math.min(MAX_ROLLOUT_PROMPTS, maxRows / workers)),
                        size -> size > 0,
                        size -> size / 2)
                .map(size -> new StepConfig(
                        singleRow.lora(),
                        singleRow.length(),
                        Math.max(singleRow.rows(), Math.min(maxRows, size * workers)),
                        size,
                        false,
                        checkpointing)));
    }

    /** Halves a rollout batch on GPUs while the time allows too few steps with it. */
    private StepConfig withinTime(Machine machine, StepConfig shape, double seconds) {
        if (!data.kind().readsPromptsOnly()
                || machine.gpus() == 0
                || shape.microBatch() <= 2
                || MIN_ROLLOUT_STEPS * machine.stepSeconds(shape) <= seconds) {
            return shape;
        }
        StepConfig half = machine.withUserBatch(shape.withBatch(shape.rows() / 2, shape.microBatch() / 2));
        return half.microBatch() < shape.microBatch() ? withinTime(machine, half, seconds) : shape;
    }

    /** Returns candidate shapes, from the largest micro-batch that keeps all GPUs busy down to one row. */
    private static Stream<StepConfig> gpuShapes(StepConfig singleRow, int gpus) {
        int maxMicroBatch =
                Math.min(singleRow.rows() / Integer.highestOneBit(gpus), GPU_MICRO_BATCH_TOKENS / singleRow.length());
        return Stream.iterate(Integer.highestOneBit(Math.max(1, maxMicroBatch)), rows -> rows > 0, rows -> rows / 2)
                .map(rows -> new StepConfig(
                        singleRow.lora(), singleRow.length(), singleRow.rows(), rows, singleRow.packed(), false));
    }

    /**
     * Throws if the model does not fit in memory at any sequence length. Call this on a rule built with minimal
     * placeholder data.
     */
    void requireMemory(Machine machine) {
        Method trained = method(machine).method();
        if (!fits(machine, minMemoryShape(trained))) {
            throw outOfMemoryError(machine, trained, true);
        }
    }

    /** Whether the run will store the model in 4 bits. */
    boolean quantizes(Machine machine) {
        return method(machine).method() == Method.QLORA;
    }

    private IllegalArgumentException outOfMemoryError(Machine machine, Method trained, boolean anyLength) {
        MemoryShortage shortage = machine.shortage(minMemoryShape(trained)).orElseThrow();
        String leanerMethod = Stream.of(Method.LORA, Method.QLORA)
                .filter(other -> model.dense() && fits(machine, minMemoryShape(other)))
                .map(other -> "--" + other.name().toLowerCase(Locale.ROOT) + " or ")
                .findFirst()
                .orElse("");
        return new IllegalArgumentException(format(
                "%s of this model needs %s: use %sa smaller model%s%s",
                trained == Method.FULL ? "full training" : trained == Method.LORA ? "LoRA training" : "QLoRA training",
                (anyLength ? "at least " : "") + shortage.sizes(),
                leanerMethod,
                anyLength ? "" : " or shorter examples",
                shortage.otherRemedies()));
    }

    private static boolean fits(Machine machine, StepConfig shape) {
        return machine.shortage(shape).isEmpty();
    }

    /** Returns the examples per step. On average, a packed row wastes half an example's length. */
    private double examples(StepConfig shape) {
        return shape.rows() * (shape.packed() ? Math.max(1, shape.length() / meanLength() - 0.5) : 1);
    }

    /**
     * Returns the learning rate: lower for wider models, higher for adapters, and lower for DPO and GRPO than for
     * supervised training.
     */
    private double learningRate(StepConfig shape) {
        boolean lora = shape.lora();
        double widthScale = Math.min(2, FinetuneDefaults.BASE_HIDDEN_SIZE / model.hiddenSize());
        double supervisedRate =
                lora ? FinetuneDefaults.LORA_RATE * Math.sqrt(widthScale) : FinetuneDefaults.FULL_RATE * widthScale;
        if (model.isTiny()) {
            supervisedRate = FinetuneDefaults.TINY_MODEL_RATE;
        } else if (shape.upperLayersOnly()) {
            supervisedRate *= FinetuneDefaults.UPPER_LAYERS_RATE_FACTOR;
        }
        boolean supervised = data.kind().hasCrossEntropyLoss();
        double loraLrFactor = data.kind().hasRewards()
                ? FinetuneDefaults.GRPO_LORA_RATE_FACTOR
                : FinetuneDefaults.DPO_LORA_RATE_FACTOR;
        double factor = supervised ? 1 : lora ? loraLrFactor : FinetuneDefaults.DPO_AND_GRPO_FULL_RATE_FACTOR;
        if (data.hasEpisodes()) {
            factor = lora ? FinetuneDefaults.EPISODE_LORA_RATE_FACTOR : FinetuneDefaults.EPISODE_FULL_RATE_FACTOR;
        }
        double learningRate = supervisedRate * factor;
        return new BigDecimal(learningRate).round(new MathContext(2)).doubleValue();
    }

    private List<String> reasons(
            MethodChoice methodChoice, StepConfig shape, long steps, boolean endsEarly, double secondsPerStep) {
        double epochs = steps * examples(shape) / data.examples();
        List<String> lines = new ArrayList<>();
        lines.add("Method: " + methodChoice.name(FinetuneDefaults.rank(data.hasEpisodes())) + ", because "
                + methodChoice.reason());
        if (shape.upperLayersOnly()) {
            lines.add("Layers: only the upper half is adapted, so that more examples fit into the time");
        }
        lines.add(format(
                "Batch:  about %.0f %s per step, in sequences of up to %,d tokens%s; %s",
                examples(shape),
                Math.round(examples(shape)) == 1 ? "example" : "examples",
                shape.length(),
                shape.activationCheckpointing() ? ", with activation checkpointing to fit into memory" : "",
                data.kind().readsPromptsOnly() && shape.microBatch() > 2
                        ? "a GPU answers " + shape.microBatch() + " of them together"
                        : "small batches give a short run more steps"));
        lines.add(format(
                "Rate:   %.1e, for this method and a model of width %,d", learningRate(shape), model.hiddenSize()));
        lines.add(format(
                "Steps:  %,d of about %s s, or %.2f epochs; %s",
                steps,
                format(secondsPerStep < 0.1 ? "%.2f" : "%.1f", secondsPerStep),
                epochs,
                endsEarly
                        ? "the run ends early, because more would memorize the data"
                        : "an estimate of what fits into the time"));
        long tooLong = data.lengths().stream()
                .filter(length -> length > shape.length())
                .count();
        if (tooLong > 0) {
            lines.add(format(
                    "warning: %.1f %% of the examples are longer than %,d tokens (%s) and are left out: shorten or split"
                            + " them to train on them",
                    100.0 * tooLong / data.lengths().size(),
                    shape.length(),
                    data.lengthQuantile(1) > model.contextLength()
                            ? format("the model's context is %,d", model.contextLength())
                            : "far more than the others"));
        }
        return lines;
    }

    private static String format(String form, Object... values) {
        return String.format(Locale.ROOT, form, values);
    }
}
