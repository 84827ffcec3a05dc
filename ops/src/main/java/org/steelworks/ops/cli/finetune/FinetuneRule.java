package org.steelworks.ops.cli.finetune;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.core.spec.RunKind;

/**
 * Chooses the fine-tuning hyperparameters from the model size, the data size, the machine's speed and the time budget.
 *
 * @param method the method that the user requested
 */
record FinetuneRule(Model model, Data data, Method method) {
    static final int RANK = 16;
    static final int ALPHA = 32;

    /**
     * The fraction of the time budget for one validation, and for one round of held-out answers. Each happens twice.
     */
    static final double MEASURING = 0.03;

    /** A smaller model has learnt too little for an adapter to build on, and needs higher rates. */
    private static final long TOY_PARAMETERS = 10_000_000;

    /** Above this token count, an adapter's capacity limits learning. */
    private static final double LORA_TOKENS = 20e6;

    /** In a short run, many small steps learn more than a few large ones. */
    private static final int WANTED_STEPS = 200;

    private static final int MIN_STEPS = 40;
    private static final int MAX_BATCH = 32;

    /** Longer packed rows spend their time on masked attention. */
    private static final int PACKED_TOKENS = 512;

    private static final int MICRO_BATCH_TOKENS = 1024;

    /** A GPU waits for the launches of its kernels unless micro-batches are large. */
    private static final int GPU_MICRO_BATCH_TOKENS = 8192;

    /** Examples up to this length are never left out as outliers. */
    private static final int ALWAYS_KEPT = 256;

    /** Answers up to this mean length give little signal per example, so they are repeated more often. */
    private static final int LABEL_TOKENS = 16;

    /** The hidden size to which the base learning rates refer. */
    private static final double BASE_WIDTH = 576;

    /** If a model gives its greedy answer with this probability, most groups of samples have equal rewards. */
    private static final double CONFIDENT = 0.9;

    enum Method {
        AUTO,
        LORA,
        FULL
    }

    /**
     * @param dense false for Steel-LLM's mixture layers, which support neither packing nor adapters
     * @param knowsMarkers whether the model was trained on the special tokens of the chat format
     */
    record Model(long parameters, int width, int context, boolean dense, boolean knowsMarkers) {
        boolean isToy() {
            return parameters < TOY_PARAMETERS;
        }
    }

    /**
     * @param examples the number of training examples, or of blocks for documents
     * @param lengths the token counts of a sample of the examples, ascending
     * @param answerTokens the mean answer length
     */
    record Data(RunKind kind, long examples, List<Integer> lengths, double answerTokens) {
        int within(double share) {
            return lengths.get((int) Math.ceil(share * lengths.size()) - 1);
        }
    }

    /**
     * The settings that determine a step's time and memory.
     *
     * @param rows sequences per step
     */
    record Shape(boolean lora, int length, int rows, int microBatch, boolean packed, boolean recomputes) {}

    /** Estimates for the machine that trains. */
    interface Machine {
        double stepSeconds(Shape shape);

        /** Empty if the shape fits into memory. */
        Optional<Shortage> shortage(Shape shape);

        /** GPUs that could share a step; 0 on CPUs. */
        int gpus();
    }

    /** @param reasons explanations for the user, one line each */
    record Choice(Shape shape, long steps, double rate, long warmup, int validationBatches, List<String> reasons) {}

    private record Reasoned(boolean lora, String reason) {}

    /**
     * @param budget seconds for the whole command
     * @param overhead seconds that are used already, or needed for anything but steps and validations
     * @throws IllegalArgumentException if the examples, the model or one step do not fit
     */
    Choice choose(Machine machine, double budget, double overhead) {
        // training gets at least half of the budget, even if start-up then makes the command exceed it
        double seconds = Math.max(budget / 2, budget * (1 - 2 * MEASURING) - overhead);
        int batch = batch(maxEpochs() * (double) data.examples());
        Reasoned how = method(machine);
        Shape shape = fitted(machine, how.lora(), Math.min(batch, batch(MIN_STEPS * 4)));
        double seen = Math.min(
                maxEpochs() * (double) data.examples(), seconds / machine.stepSeconds(shape) * examples(shape));
        if (method == Method.AUTO
                && how.lora()
                && seen * meanLength() > LORA_TOKENS
                && fits(machine, smallest(false))) {
            how = new Reasoned(false, "there is more data and time than an adapter can use");
        }
        shape = fitted(machine, how.lora(), batch(seen));
        double step = machine.stepSeconds(shape);
        if (step > seconds) {
            throw new IllegalArgumentException(format(
                    "one step takes about %.1f s, which does not fit into the time: give --minutes %d or"
                            + " more, or use a smaller model",
                    step, (long) Math.ceil((10 * step + overhead) / 60)));
        }
        long enough = (long) Math.ceil(maxEpochs() * (double) data.examples() / examples(shape));
        long steps = Math.min(enough, (long) (seconds / step));
        double rate = rate(shape.lora());
        double validationShare = data.kind() == RunKind.GRPO ? 0.1 : 0.4;
        double validation = validationShare * step * shape.microBatch() / shape.rows();
        int batches = (int) Math.max(2, Math.min(200, MEASURING * budget / validation));
        return new Choice(shape, steps, rate, steps / 20, batches, reasons(how, shape, steps, steps == enough, step));
    }

    /**
     * Returns GRPO's sampling temperature.
     *
     * @param confidence the median probability of the starting model's greedy answers
     */
    static double temperature(double confidence) {
        return confidence >= CONFIDENT ? 2 : 1;
    }

    private Reasoned method(Machine machine) {
        if (method != Method.AUTO) {
            return new Reasoned(method == Method.LORA, "you asked for it");
        }
        if (!model.dense()) {
            return new Reasoned(false, "LoRA does not support this model's mixture layers");
        }
        if (model.isToy()) {
            return new Reasoned(false, "the model is too small to gain from LoRA");
        }
        if (!fits(machine, smallest(false))) {
            return new Reasoned(true, "full training does not fit into memory");
        }
        if (!model.knowsMarkers() && data.kind() != RunKind.PRETRAIN) {
            return new Reasoned(false, "the model's embeddings must learn the turn markers of the chat format");
        }
        return new Reasoned(true, "it is faster than full training and learns as much from this amount of data");
    }

    /** The sequence length that keeps all examples but outliers, which would make every step slow. */
    int longest() {
        if (data.within(0.5) > model.context()) {
            throw new IllegalArgumentException(format(
                    "most examples are longer than the model's context of %,d tokens (the median is %,d): shorten or"
                            + " split them, or use a model with a longer context",
                    model.context(), data.within(0.5)));
        }
        int usual = Math.max(ALWAYS_KEPT, data.within(0.95) * 3 / 2);
        int limit = Math.min(usual, model.context());
        int longest = data.lengths().stream()
                .filter(length -> length <= limit)
                .max(Integer::compare)
                .orElseThrow();
        // examples outside the sample may be a little longer
        return data.kind() == RunKind.PRETRAIN || data.lengths().size() >= data.examples()
                ? longest
                : Math.min(limit, longest * 5 / 4);
    }

    private double meanLength() {
        int longest = longest();
        return data.lengths().stream()
                .filter(length -> length <= longest)
                .mapToInt(Integer::intValue)
                .average()
                .orElseThrow();
    }

    /** Limits the epochs, so that the model does not memorize the examples. */
    private int maxEpochs() {
        return switch (data.kind()) {
            case SFT -> data.answerTokens() <= LABEL_TOKENS ? 5 : 3;
            case GRPO -> 10;
            default -> 2;
        };
    }

    /** Returns the batch size, a power of two, for a run that trains on {@code seen} examples in total. */
    private int batch(double seen) {
        int least =
                switch (data.kind()) {
                    case PRETRAIN -> 1;
                    case GRPO -> 2;
                    default -> seen < 4 * MIN_STEPS ? 2 : 4;
                };
        return Math.max(least, Integer.highestOneBit((int) Math.min(MAX_BATCH, seen / WANTED_STEPS)));
    }

    private Shape shape(boolean lora, int batch, int microBatchTokens, boolean recomputes) {
        boolean packed = data.kind() == RunKind.SFT && model.dense();
        int length = longest();
        int rows = batch;
        if (packed) {
            double tokens = (batch + 0.5) * meanLength();
            int wanted = Math.max(length, (int) Math.min(PACKED_TOKENS, tokens));
            length = Math.min(model.context(), (wanted + 7) / 8 * 8);
            rows = Integer.highestOneBit((int) Math.max(1, Math.round(tokens / length)));
        }
        int microBatch = Math.min(rows, Integer.highestOneBit(Math.max(1, microBatchTokens / length)));
        return new Shape(
                lora,
                length,
                rows,
                data.kind() == RunKind.GRPO ? Math.min(2, microBatch) : microBatch,
                packed,
                recomputes);
    }

    private Shape smallest(boolean lora) {
        return shape(lora, 1, 1, true);
    }

    private Shape fitted(Machine machine, boolean lora, int batch) {
        Shape lean = shape(lora, batch, 1, false);
        Stream<Shape> fast = machine.gpus() == 0
                ? Stream.of(shape(lora, batch, MICRO_BATCH_TOKENS, false), lean)
                : gpuShapes(lean, machine.gpus());
        return Stream.concat(fast, Stream.of(shape(lora, batch, 1, true), smallest(lora)))
                .filter(shape -> fits(machine, shape))
                .findFirst()
                .orElseThrow(() -> refusal(machine, lora, false));
    }

    /** Returns candidate shapes, from the largest micro-batch that keeps all GPUs busy down to one row. */
    private static Stream<Shape> gpuShapes(Shape lean, int gpus) {
        int most = Math.min(lean.rows() / Integer.highestOneBit(gpus), GPU_MICRO_BATCH_TOKENS / lean.length());
        return Stream.iterate(Integer.highestOneBit(Math.max(1, most)), rows -> rows > 0, rows -> rows / 2)
                .map(rows -> new Shape(lean.lora(), lean.length(), lean.rows(), rows, lean.packed(), false));
    }

    /** Refuses a model that does not fit however short the examples are. Call it on a rule with minimal data. */
    void requireMemory(Machine machine) {
        boolean lora = method(machine).lora();
        if (!fits(machine, smallest(lora))) {
            throw refusal(machine, lora, true);
        }
    }

    private IllegalArgumentException refusal(Machine machine, boolean lora, boolean anyLength) {
        Shortage shortage = machine.shortage(smallest(lora)).orElseThrow();
        return new IllegalArgumentException(format(
                "%s of this model needs %s: use %sa smaller model%s%s",
                lora ? "LoRA training" : "full training",
                (anyLength ? "at least " : "") + shortage.sizes(),
                !lora && model.dense() && fits(machine, smallest(true)) ? "--lora or " : "",
                anyLength ? "" : " or shorter examples",
                shortage.otherwise()));
    }

    private static boolean fits(Machine machine, Shape shape) {
        return machine.shortage(shape).isEmpty();
    }

    /** Returns the examples per step. On average, a packed row wastes half an example's length. */
    private double examples(Shape shape) {
        return shape.rows() * (shape.packed() ? Math.max(1, shape.length() / meanLength() - 0.5) : 1);
    }

    /**
     * Returns the learning rate: lower for wider models, higher for adapters, and lower for DPO and GRPO than for
     * supervised training.
     */
    private double rate(boolean lora) {
        double narrowness = Math.min(2, BASE_WIDTH / model.width());
        double imitation = lora ? 6e-4 * Math.sqrt(narrowness) : 1e-4 * narrowness;
        if (model.isToy()) {
            imitation = 2e-3;
        }
        boolean imitates = data.kind() == RunKind.SFT || data.kind() == RunKind.PRETRAIN;
        // few groups of a short GRPO run have different rewards, so each of them must move the adapter far
        double adapterShare = data.kind() == RunKind.GRPO ? 1.0 / 2 : 1.0 / 6;
        double rate = imitation * (imitates ? 1 : lora ? adapterShare : 1.0 / 10);
        return new BigDecimal(rate).round(new MathContext(2)).doubleValue();
    }

    private List<String> reasons(Reasoned how, Shape shape, long steps, boolean endsEarly, double step) {
        double epochs = steps * examples(shape) / data.examples();
        List<String> lines = new ArrayList<>();
        lines.add("Method: " + (how.lora() ? "LoRA of rank " + RANK : "full training") + ", because " + how.reason());
        lines.add(format(
                "Batch:  %.0f per step, in sequences of up to %,d tokens%s; small batches give a short run more steps",
                examples(shape),
                shape.length(),
                shape.recomputes() ? ", with activation checkpointing to fit into memory" : ""));
        lines.add(format("Rate:   %.1e, for this method and a model of width %,d", rate(shape.lora()), model.width()));
        lines.add(format(
                "Steps:  %,d of about %s s, or %.2f epochs; %s",
                steps,
                format(step < 0.1 ? "%.2f" : "%.1f", step),
                epochs,
                endsEarly
                        ? "the run ends early, because more would memorize the data"
                        : "more do not fit into the time"));
        long over = data.lengths().stream()
                .filter(length -> length > shape.length())
                .count();
        if (over > 0) {
            lines.add(format(
                    "warning: %.1f %% of the examples are longer than %,d tokens (%s) and are left out: shorten or split"
                            + " them to train on them",
                    100.0 * over / data.lengths().size(),
                    shape.length(),
                    data.within(1) > model.context()
                            ? format("the model's context is %,d", model.context())
                            : "far more than the others"));
        }
        return lines;
    }

    private static String format(String form, Object... values) {
        return String.format(Locale.ROOT, form, values);
    }
}
