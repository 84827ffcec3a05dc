package org.steelworks.ops.cli.quickstart;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * The model size, batch size and first estimate of the steps for an amount of text, a machine and a time. Larger models
 * learn more from a token, but need more tokens and more time for each.
 *
 * @param size of the model
 * @param sequence tokens of a sequence
 * @param microBatch sequences of a leaf
 * @param steps of training
 * @param textTokens in the packed text
 */
record ModelChoice(Size size, int sequence, int microBatch, long steps, long textTokens) {
    /** Beyond that a repeated text teaches next to nothing. */
    static final int MOST_PASSES = 16;
    /** Any model memorizes a text with fewer tokens within seconds, so it ends after {@link #MOST_PASSES}. */
    static final long TINY_TEXT = 20_000;

    static final int MOST_MICRO_BATCH = 4;

    private static final int LEAST_STEPS = 40;
    /** A short run learns more from many small steps than from few large ones. */
    private static final int MANY_STEPS = 1000;
    /** Smaller leaves compute inefficiently. */
    private static final int LEAST_LEAF_TOKENS = 256;
    /** Fewer tokens a parameter leave a large model behind a smaller one. */
    private static final double TOKENS_PER_PARAMETER = 5;

    /**
     * A model's size.
     *
     * @param width hidden size
     * @param heads of attention
     */
    record Size(int width, int layers, int heads) {
        /** Without the vocabulary's. */
        long parameters() {
            return 12L * width * width * layers;
        }

        /** Of the inner layer: about 8/3 of the width. */
        int inner() {
            return (width * 8 / 3 + 7) / 8 * 8;
        }
    }

    /** From small to large. */
    static final List<Size> SIZES = List.of(
            new Size(64, 2, 2),
            new Size(96, 3, 3),
            new Size(128, 4, 4),
            new Size(192, 6, 6),
            new Size(256, 8, 8),
            new Size(384, 10, 6),
            new Size(512, 12, 8),
            new Size(768, 12, 12));

    /**
     * Tries sizes from the smallest on while they have tokens enough.
     *
     * @param textTokens in the packed text
     * @param seconds for training
     * @param pace measures how many tokens a second a size trains
     */
    static ModelChoice of(long textTokens, double seconds, int sequence, ToDoubleFunction<Size> pace) {
        Size best = SIZES.get(0);
        double tokens = pace.applyAsDouble(best) * seconds;
        for (Size size : SIZES.subList(1, SIZES.size())) {
            double needed = TOKENS_PER_PARAMETER * size.parameters();
            // a larger model is slower, so one that is already ruled out is not measured
            if (Math.min(tokens, (double) MOST_PASSES * textTokens) < needed) {
                break;
            }
            double inTime = pace.applyAsDouble(size) * seconds;
            if (inTime < needed) {
                break;
            }
            best = size;
            tokens = inTime;
        }
        int microBatch = MOST_MICRO_BATCH;
        while (microBatch * sequence > LEAST_LEAF_TOKENS && tokens < MANY_STEPS * tokensPerStep(microBatch, sequence)) {
            microBatch /= 2;
        }
        long perStep = tokensPerStep(microBatch, sequence);
        long steps = Math.min(mostSteps(textTokens, perStep), Math.max(LEAST_STEPS, Math.round(tokens / perStep)));
        return new ModelChoice(best, sequence, microBatch, steps, textTokens);
    }

    /** The limit of the steps, whatever the time. Only a tiny text has one. */
    static long mostSteps(long textTokens, long tokensPerStep) {
        return textTokens < TINY_TEXT
                ? Math.max(LEAST_STEPS, MOST_PASSES * textTokens / tokensPerStep)
                : Long.MAX_VALUE;
    }

    private static long tokensPerStep(int microBatch, int sequence) {
        return (long) OwnTextRecipe.LEAVES * microBatch * sequence;
    }

    /** How often the steps read the text. */
    double epochs() {
        return (double) steps * tokensPerStep(microBatch, sequence) / textTokens;
    }

    /** Why, in two lines. */
    List<String> reasons(long parameters) {
        String read = epochs() < 1.5
                ? String.format(Locale.ROOT, "%.0f %% of the text", 100 * epochs())
                : "the text " + Math.round(epochs()) + " times";
        return List.of(
                String.format(
                        Locale.ROOT,
                        "Model: %s parameters, %d layers of width %d, chosen for the amount of text and the time",
                        rounded(parameters),
                        size.layers(),
                        size.width()),
                String.format(
                        Locale.ROOT,
                        "Steps: %,d, which read %s; %s",
                        steps,
                        read,
                        steps == mostSteps(textTokens, tokensPerStep(microBatch, sequence))
                                ? "the run ends early, because more steps would only memorize so little text"
                                : "the number is corrected during training to fit the time"));
    }

    private static String rounded(long parameters) {
        return parameters < 1_000_000
                ? String.format(Locale.ROOT, "%,d thousand", Math.round(parameters / 1e3))
                : String.format(Locale.ROOT, "%.1f million", parameters / 1e6);
    }
}
