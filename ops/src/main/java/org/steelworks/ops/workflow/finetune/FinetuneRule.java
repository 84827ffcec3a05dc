package org.steelworks.ops.workflow.finetune;

import io.soabase.recordbuilder.core.RecordBuilder;
import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.run.report.HeldOutQuestions;
import org.steelworks.ops.run.report.ModelSizes;

/**
 * Chooses the fine-tuning hyperparameters from the model size, the data size, the machine's speed and the time budget.
 * {@link StepShapeRule} lays out the step, and {@link FinetuneWording} has every sentence.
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
    @RecordBuilder
    record Model(
            long parameters,
            int hiddenSize,
            int contextLength,
            boolean dense,
            boolean trainedOnChatTokens,
            boolean hasUntrainedTokens)
            implements FinetuneRuleModelBuilder.With {
        /** Returns a run's model, on the assumption that all its tokens were trained. */
        static Model of(RunSpec.Training run) {
            ModelSpec spec = run.model().spec();
            boolean dense = !spec.feedForward().mixesPositions();
            return new Model(
                    ModelSizes.parameters(spec), spec.hiddenSize(), ModelSizes.contextLength(run), dense, true, false);
        }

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

        /** Limits the epochs, so that the model does not memorize the examples. */
        int maxEpochs() {
            if (hasEpisodes() && episodes.hasEndlessTasks()) {
                return (int) Math.max(FinetuneDefaults.GRPO_EPOCHS, FinetuneDefaults.ENDLESS_TASKS / examples);
            }
            if (sampled) {
                return FinetuneDefaults.GRPO_EPOCHS;
            }
            return switch (kind) {
                case SFT -> hasShortAnswers() ? FinetuneDefaults.SHORT_ANSWER_EPOCHS : FinetuneDefaults.SFT_EPOCHS;
                case DPO -> FinetuneDefaults.DPO_EPOCHS;
                case GRPO -> FinetuneDefaults.GRPO_EPOCHS;
                case PRETRAIN -> FinetuneDefaults.DOCUMENT_EPOCHS;
                case PREPARE, EVAL, PIPELINE, VERIFY -> throw new IllegalStateException(kind + " does not train");
            };
        }

        /** Returns the number of examples in all epochs. */
        double maxExamples() {
            return maxEpochs() * (double) examples;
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

    /** Speed and memory estimates for the training hardware. */
    interface Machine {
        double stepSeconds(StepConfig shape);

        /** Empty if the shape fits into memory. */
        Optional<MemoryShortage> shortage(StepConfig shape);

        default boolean fits(StepConfig shape) {
            return shortage(shape).isEmpty();
        }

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

    /** Why a method was chosen. */
    enum MethodReason {
        REQUESTED,
        MIXTURE_LAYERS,
        TINY_MODEL,
        FULL_TOO_LARGE,
        LORA_TOO_LARGE,
        UNTRAINED_TOKENS,
        UNTRAINED_CHAT_TOKENS,
        LITTLE_DATA,
        MUCH_DATA
    }

    /** @param method never {@link Method#AUTO} */
    private record MethodChoice(Method method, MethodReason reason) {}

    /**
     * The time that the choice rests on.
     *
     * @param usefulSteps the steps that a model needs to learn anything
     */
    record TimeEstimate(double budgetSeconds, double overheadSeconds, double stepSeconds, long usefulSteps) {
        /** Returns the budget that allows the useful steps. A larger budget also spends more on answers. */
        long usefulMinutes() {
            return (long) Math.ceil((usefulSteps * stepSeconds + overheadSeconds)
                    / (USABLE_FRACTION - 2 * HeldOutQuestions.TIME_FRACTION)
                    / 60);
        }
    }

    /** @param endsEarly whether the epoch limit sets the steps, and not the time */
    record Choice(
            StepConfig shape,
            MethodReason methodReason,
            long steps,
            boolean endsEarly,
            double learningRate,
            TimeEstimate time) {
        boolean hasTooFewSteps() {
            return steps < time.usefulSteps();
        }

        double totalSeconds() {
            return time.overheadSeconds() + steps * time.stepSeconds();
        }

        boolean exceedsBudget() {
            return totalSeconds() > time.budgetSeconds();
        }
    }

    StepShapeRule shapes() {
        return new StepShapeRule(model, data);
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
        MethodChoice chosen = method(machine);
        // A shape for a short run tells how many examples the time allows.
        StepConfig trial = fitShape(
                machine,
                chosen.method(),
                Math.min(data.maxExamples(), FinetuneDefaults.MIN_STEPS * FinetuneDefaults.MIN_BATCH));
        double totalExamples = examplesWithin(seconds, machine, trial);
        if (method == Method.AUTO
                && chosen.method() != Method.FULL
                && totalExamples * (shapes().meanLength() - data.sharedPrefix()) > MAX_LORA_TOKENS
                && canTrain(machine, Method.FULL)) {
            chosen = new MethodChoice(Method.FULL, MethodReason.MUCH_DATA);
        }
        StepConfig shape = fitShape(machine, chosen.method(), totalExamples);
        if (shape.lora() && gainsFromCheaperSteps(totalExamples)) {
            // Cheaper steps may allow a larger batch.
            double moreExamples = examplesWithin(seconds, machine, shape.inUpperLayers());
            shape = fitShape(machine, chosen.method(), moreExamples).inUpperLayers();
        }
        shape = shapes().withinTime(machine, shape, seconds);
        long maxSteps = maxSteps(shape);
        long usefulSteps =
                Math.min(data.hasEpisodes() ? StepShapeRule.MIN_ROLLOUT_STEPS : FinetuneDefaults.MIN_STEPS, maxSteps);
        TimeEstimate time = new TimeEstimate(budgetSeconds, overheadSeconds, machine.stepSeconds(shape), usefulSteps);
        if (time.stepSeconds() > Math.max(seconds, budgetSeconds / 2)) {
            throw new IllegalArgumentException(FinetuneWording.stepTooSlow(time));
        }
        long steps = Math.max(1, Math.min(maxSteps, (long) (seconds / time.stepSeconds())));
        return new Choice(shape, chosen.reason(), steps, steps == maxSteps, learningRate(shape), time);
    }

    private double examplesWithin(double seconds, Machine machine, StepConfig shape) {
        return Math.min(data.maxExamples(), seconds / machine.stepSeconds(shape) * shapes().examples(shape));
    }

    /** @param totalExamples the examples of the whole run, which set the batch size */
    private StepConfig fitShape(Machine machine, Method trained, double totalExamples) {
        return shapes().fit(machine, trained, shapes().batchSize(totalExamples))
                .orElseThrow(() -> new IllegalArgumentException(
                        FinetuneWording.examplesDoNotFit(trained, shortage(machine, trained), leanerMethod(machine))));
    }

    /** A short run that cannot read all its data learns more from further examples than from adapting lower layers. */
    private boolean gainsFromCheaperSteps(double totalExamples) {
        return choosesLayers
                && data.kind().readsAnswers()
                && totalExamples < data.examples()
                && totalExamples * shapes().meanLength() <= MAX_UPPER_LAYER_TOKENS;
    }

    /** Returns the step count at the epoch limit. */
    long maxSteps(StepConfig shape) {
        return steps(shape, data.maxEpochs());
    }

    /** Returns the steps of a recipe, which may give epochs instead. */
    long stepsOf(RunSpec.Training run, StepConfig shape) {
        return run.train().steps() > 0
                ? run.train().steps()
                : steps(shape.withBatchOf(run), run.examples().epochs());
    }

    long steps(StepConfig shape, double epochs) {
        return (long) Math.ceil(epochs * data.examples() / shapes().examples(shape));
    }

    ValidationPlan validation(StepConfig shape, double stepSeconds, double checkpointSeconds, double budgetSeconds) {
        // The time of validating on an example, relative to training on it.
        double costRatio = data.kind().hasRewards() ? 0.1 : data.sampled() ? 1 : 0.4;
        double batchShare = (double) shape.microBatch() / shape.rows();
        return ValidationPlan.of(
                budgetSeconds,
                data.heldOut(),
                batchShare * shapes().examples(shape),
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
            return new MethodChoice(method, MethodReason.REQUESTED);
        }
        if (!model.dense()) {
            return new MethodChoice(Method.FULL, MethodReason.MIXTURE_LAYERS);
        }
        if (model.isTiny()) {
            return new MethodChoice(Method.FULL, MethodReason.TINY_MODEL);
        }
        if (!canTrain(machine, Method.FULL)) {
            return canTrain(machine, Method.LORA)
                    ? new MethodChoice(Method.LORA, MethodReason.FULL_TOO_LARGE)
                    : new MethodChoice(Method.QLORA, MethodReason.LORA_TOO_LARGE);
        }
        if (model.hasUntrainedTokens()) {
            return new MethodChoice(Method.FULL, MethodReason.UNTRAINED_TOKENS);
        }
        if (!model.trainedOnChatTokens() && data.kind().isFineTuning()) {
            return new MethodChoice(Method.FULL, MethodReason.UNTRAINED_CHAT_TOKENS);
        }
        return new MethodChoice(Method.LORA, MethodReason.LITTLE_DATA);
    }

    /**
     * Throws if the model does not fit in memory at any sequence length. Call this on a rule built with minimal
     * placeholder data.
     */
    void requireMemory(Machine machine) {
        Method trained = method(machine).method();
        if (!canTrain(machine, trained)) {
            throw new IllegalArgumentException(
                    FinetuneWording.modelDoesNotFit(trained, shortage(machine, trained), leanerMethod(machine)));
        }
    }

    /** Whether the run will store the model in 4 bits. */
    boolean quantizes(Machine machine) {
        return method(machine).method() == Method.QLORA;
    }

    private boolean canTrain(Machine machine, Method trained) {
        return machine.fits(shapes().minMemoryShape(trained));
    }

    private MemoryShortage shortage(Machine machine, Method trained) {
        return machine.shortage(shapes().minMemoryShape(trained)).orElseThrow();
    }

    private Optional<Method> leanerMethod(Machine machine) {
        return Stream.of(Method.LORA, Method.QLORA)
                .filter(other -> model.dense() && canTrain(machine, other))
                .findFirst();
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
}
