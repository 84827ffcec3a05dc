package org.steelworks.gpu.model;

import org.steelworks.core.spec.RopeSpec;

/**
 * The angle by which each pair of a head turns from one position to the next. The formulas and their roundings to fp32 are
 * those of {@code modeling_rope_utils.py} in transformers. Pure, and equal on every machine.
 */
public final class RotaryFrequencies {
    private RotaryFrequencies() {}

    /** One frequency for each of the {@code headSize / 2} pairs. */
    public static float[] of(RopeSpec rope, int headSize) {
        float factor = (float) rope.factor();
        float[] frequencies = new float[headSize / 2];
        for (int pair = 0; pair < frequencies.length; pair++) {
            float exponent = (float) (2 * pair) / headSize;
            float period = (float) StrictMath.pow(rope.theta(), exponent);
            float plain = 1.0f / period;
            frequencies[pair] = switch (rope.scaling()) {
                case NONE -> plain;
                case LINEAR -> plain / factor;
                case LLAMA3 -> {
                    float kept = keptByLlama3(rope, plain);
                    yield (1 - kept) * plain / factor + kept * plain;
                }
                case YARN -> {
                    float kept = keptByYarn(rope, headSize, pair);
                    yield 1.0f / (factor * period) * (1 - kept) + plain * kept;
                }
            };
        }
        return frequencies;
    }

    /** Share of the unscaled frequency: a ramp over the number of turns within the original positions. */
    private static float keptByLlama3(RopeSpec rope, float frequency) {
        float wavelength = (float) (2 * Math.PI) / frequency;
        float turns = rope.originalPositions() / wavelength;
        return turns <= rope.slowTurns()
                ? 0
                : Math.min(1, (turns - (float) rope.slowTurns()) / (float) (rope.fastTurns() - rope.slowTurns()));
    }

    /** Share of the unscaled frequency: a ramp over the index of the pair. */
    private static float keptByYarn(RopeSpec rope, int headSize, int pair) {
        double fast = pairWith(rope.fastTurns(), rope, headSize);
        double slow = pairWith(rope.slowTurns(), rope, headSize);
        double low = Math.max(0, rope.truncate() ? Math.floor(fast) : fast);
        double high = Math.min(headSize - 1, rope.truncate() ? Math.ceil(slow) : slow);
        float ramp = (pair - (float) low) / (float) (high == low ? 0.001 : high - low);
        return 1 - Math.max(0, Math.min(1, ramp));
    }

    /** The fractional index of the pair that makes this many turns within the original positions. */
    private static double pairWith(double turns, RopeSpec rope, int headSize) {
        return headSize
                * StrictMath.log(rope.originalPositions() / (turns * 2 * Math.PI))
                / (2 * StrictMath.log(rope.theta()));
    }
}
