package org.steelworks.gpu.model;

import org.steelworks.core.spec.RopeSpec;

/**
 * Computes the RoPE frequencies, in radians per position. The formulas and their fp32 roundings match
 * {@code modeling_rope_utils.py} in transformers. Pure, with identical results on every machine.
 */
public final class RotaryFrequencies {
    private RotaryFrequencies() {}

    /** One frequency for each pair within the head's {@link RopeSpec#rotarySize}. */
    public static float[] of(RopeSpec rope, int headSize) {
        int rotarySize = rope.rotarySize(headSize);
        float factor = (float) rope.factor();
        float[] frequencies = new float[rotarySize / 2];
        for (int pair = 0; pair < frequencies.length; pair++) {
            float exponent = (float) (2 * pair) / rotarySize;
            float period = (float) StrictMath.pow(rope.theta(), exponent);
            float unscaled = 1.0f / period;
            frequencies[pair] = switch (rope.scaling()) {
                case NONE -> unscaled;
                case LINEAR -> unscaled / factor;
                case LLAMA3 -> {
                    float unscaledWeight = llama3Weight(rope, unscaled);
                    yield (1 - unscaledWeight) * unscaled / factor + unscaledWeight * unscaled;
                }
                case YARN -> {
                    float unscaledWeight = yarnWeight(rope, rotarySize, pair);
                    yield 1.0f / (factor * period) * (1 - unscaledWeight) + unscaled * unscaledWeight;
                }
                case LONGROPE -> 1.0f / (rope.shortFactors().get(pair).floatValue() * period);
                case PROPORTIONAL -> pair < (int) (rope.rotaryFraction() * headSize / 2) ? unscaled / factor : 0;
            };
        }
        return frequencies;
    }

    /** The weight of the unscaled frequency: a ramp over the number of rotations within the original context length. */
    private static float llama3Weight(RopeSpec rope, float frequency) {
        float wavelength = (float) (2 * Math.PI) / frequency;
        float rotations = rope.originalPositions() / wavelength;
        return rotations <= rope.slowTurns()
                ? 0
                : Math.min(1, (rotations - (float) rope.slowTurns()) / (float) (rope.fastTurns() - rope.slowTurns()));
    }

    /** The weight of the unscaled frequency: a ramp over the pair index. */
    private static float yarnWeight(RopeSpec rope, int headSize, int pair) {
        double fast = pairIndex(rope.fastTurns(), rope, headSize);
        double slow = pairIndex(rope.slowTurns(), rope, headSize);
        double low = Math.max(0, rope.truncate() ? Math.floor(fast) : fast);
        double high = Math.min(headSize - 1, rope.truncate() ? Math.ceil(slow) : slow);
        float ramp = (pair - (float) low) / (float) (high == low ? 0.001 : high - low);
        return 1 - Math.max(0, Math.min(1, ramp));
    }

    /** The fractional index of the pair that makes this many rotations within the original context length. */
    private static double pairIndex(double rotations, RopeSpec rope, int headSize) {
        return headSize
                * StrictMath.log(rope.originalPositions() / (rotations * 2 * Math.PI))
                / (2 * StrictMath.log(rope.theta()));
    }
}
