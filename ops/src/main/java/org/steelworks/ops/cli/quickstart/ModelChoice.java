package org.steelworks.ops.cli.quickstart;

import java.util.List;
import java.util.Locale;
import java.util.function.ToDoubleFunction;

/**
 * The size of model and the number of steps that suit an amount of text, a machine and a time. Larger models learn more from
 * a token and need more of them, and longer for each.
 *
 * @param size of the model
 * @param tokensPerSecond measured
 * @param steps of training
 * @param enoughText whether time decided on the steps, and not the text
 */
record ModelChoice(Size size, double tokensPerSecond, long steps, boolean enoughText) {
    /** Beyond that a repeated text teaches next to nothing. */
    static final int MOST_PASSES = 16;

    private static final int LEAST_STEPS = 40;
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
    static ModelChoice of(long textTokens, double seconds, int tokensPerStep, ToDoubleFunction<Size> pace) {
        ModelChoice best = null;
        for (Size size : SIZES) {
            double rate = pace.applyAsDouble(size);
            double inTime = rate * seconds;
            double useful = Math.min(inTime, (double) MOST_PASSES * textTokens);
            if (best != null && useful < TOKENS_PER_PARAMETER * size.parameters()) {
                return best;
            }
            long steps = Math.max(LEAST_STEPS, Math.round(useful / tokensPerStep));
            best = new ModelChoice(size, rate, steps, useful == inTime);
        }
        return best;
    }

    /** Why, in two lines. */
    List<String> reasons(long parameters, long textTokens, int tokensPerStep) {
        double passes = (double) steps * tokensPerStep / textTokens;
        return List.of(
                String.format(
                        Locale.ROOT,
                        "Model: %s parameters, %d layers of width %d, the largest that can be trained on enough"
                                + " tokens",
                        rounded(parameters),
                        size.layers(),
                        size.width()),
                String.format(
                        Locale.ROOT,
                        "Steps: %,d, which read the text %s; %s",
                        steps,
                        passes < 1.5
                                ? String.format(Locale.ROOT, "%.0f %%", 100 * passes)
                                : Math.round(passes) + " times",
                        enoughText
                                ? String.format(
                                        Locale.ROOT,
                                        "at about %,.0f tokens per second, that fills the time (--minutes allows more)",
                                        tokensPerSecond)
                                : "more steps would help little, but more text would"));
    }

    private static String rounded(long parameters) {
        return parameters < 1_000_000
                ? String.format(Locale.ROOT, "%,d thousand", Math.round(parameters / 1e3))
                : String.format(Locale.ROOT, "%.1f million", parameters / 1e6);
    }
}
