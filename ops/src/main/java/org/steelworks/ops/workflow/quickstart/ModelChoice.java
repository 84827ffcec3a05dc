package org.steelworks.ops.workflow.quickstart;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * Chooses the model size, the batch size and an initial step count from the amount of text, the machine's speed and the
 * time. Larger models learn more per token, but need more tokens and more time per token.
 *
 * @param sequenceLength the sequence length
 * @param microBatch sequences per leaf
 * @param textTokens the number of tokens in the packed text
 */
record ModelChoice(Size size, int sequenceLength, int microBatch, long steps, long textTokens) {
    /** Further epochs bring almost no improvement. */
    static final int MAX_EPOCHS = 16;
    /**
     * Any model memorizes a text with fewer tokens within seconds, so training then stops after {@link #MAX_EPOCHS}
     * epochs.
     */
    static final long TINY_CORPUS_TOKENS = 20_000;

    static final int MAX_MICRO_BATCH = 4;

    private static final int MIN_STEPS = 40;
    /** A short run learns more from many small steps than from few large ones. */
    private static final int TARGET_STEPS = 1000;
    /** The micro-batch is not reduced below this many tokens, because smaller ones are inefficient. */
    private static final int MIN_LEAF_TOKENS = 256;
    /** With fewer training tokens per parameter, a large model does worse than a smaller one. */
    private static final double TOKENS_PER_PARAMETER = 5;

    /**
     * A model's size.
     *
     * @param hiddenSize the hidden size
     * @param heads the number of attention heads
     */
    record Size(int hiddenSize, int layers, int heads) {
        /** The approximate parameter count, excluding embeddings. */
        long parameters() {
            return 12L * hiddenSize * hiddenSize * layers;
        }

        /** The feed-forward layer's intermediate size: about 8/3 of the width. */
        int intermediateSize() {
            return (hiddenSize * 8 / 3 + 7) / 8 * 8;
        }
    }

    /** From small to large. */
    static final List<Size> SIZES = List.of(
            new Size(64, 2, 2),
            new Size(96, 2, 3),
            new Size(128, 4, 4),
            new Size(192, 6, 6),
            new Size(256, 8, 8),
            new Size(384, 10, 6),
            new Size(512, 12, 8),
            new Size(768, 12, 12));

    /**
     * Chooses the largest size that can be trained on enough tokens.
     *
     * @param textTokens the number of tokens in the packed text
     * @param seconds the training time
     * @param tokensPerSecond measures a size's training speed in tokens per second
     */
    static ModelChoice of(long textTokens, double seconds, int sequenceLength, ToDoubleFunction<Size> tokensPerSecond) {
        Size best = SIZES.get(0);
        double tokens = tokensPerSecond.applyAsDouble(best) * seconds;
        for (Size size : SIZES.subList(1, SIZES.size())) {
            double requiredTokens = TOKENS_PER_PARAMETER * size.parameters();
            // a larger model is slower, so one that is already ruled out is not measured
            if (Math.min(tokens, (double) MAX_EPOCHS * textTokens) < requiredTokens) {
                break;
            }
            double trainableTokens = tokensPerSecond.applyAsDouble(size) * seconds;
            if (trainableTokens < requiredTokens) {
                break;
            }
            best = size;
            tokens = trainableTokens;
        }
        int microBatch = MAX_MICRO_BATCH;
        while (microBatch * sequenceLength > MIN_LEAF_TOKENS
                && tokens < TARGET_STEPS * tokensPerStep(microBatch, sequenceLength)) {
            microBatch /= 2;
        }
        long perStep = tokensPerStep(microBatch, sequenceLength);
        long steps = Math.min(maxSteps(textTokens, perStep), Math.max(MIN_STEPS, Math.round(tokens / perStep)));
        return new ModelChoice(best, sequenceLength, microBatch, steps, textTokens);
    }

    /** Returns the step limit, regardless of the time. Only a tiny text has one. */
    static long maxSteps(long textTokens, long tokensPerStep) {
        return textTokens < TINY_CORPUS_TOKENS
                ? Math.max(MIN_STEPS, MAX_EPOCHS * textTokens / tokensPerStep)
                : Long.MAX_VALUE;
    }

    private static long tokensPerStep(int microBatch, int sequenceLength) {
        return (long) OwnTextRecipe.LEAVES * microBatch * sequenceLength;
    }

    /** The number of passes through the text. */
    double epochs() {
        return (double) steps * tokensPerStep(microBatch, sequenceLength) / textTokens;
    }

    /** Explains the choice in two lines. */
    List<String> explanation(long parameters) {
        String coverage = epochs() < 1.5
                ? String.format(Locale.ROOT, "%.0f %% of the text", 100 * epochs())
                : "the text " + Math.round(epochs()) + " times";
        return List.of(
                String.format(
                        Locale.ROOT,
                        "Model: %s parameters, %d layers of width %d, chosen for the amount of text and the time",
                        formatParameterCount(parameters),
                        size.layers(),
                        size.hiddenSize()),
                String.format(
                        Locale.ROOT,
                        "Steps: %,d, which read %s; %s",
                        steps,
                        coverage,
                        steps == maxSteps(textTokens, tokensPerStep(microBatch, sequenceLength))
                                ? "the run ends early, because more steps would only memorize so little text"
                                : "the number is corrected during training to fit the time"));
    }

    private static String formatParameterCount(long parameters) {
        return parameters < 1_000_000
                ? String.format(Locale.ROOT, "%,d thousand", Math.round(parameters / 1e3))
                : String.format(Locale.ROOT, "%.1f million", parameters / 1e6);
    }
}
