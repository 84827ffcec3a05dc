package org.steelworks.gpu.generate;

import java.util.Arrays;

/** Holds the estimated softmax weights of one block of a position's logits at a time. */
final class WeightBlock {
    static final int SIZE = WeightPass.BLOCK;

    private final float[] logits;
    private final double temperature;
    private final double maxLogit;
    private final double maxDistance;
    private final WeightPass pass;
    private final float[] scaled = new float[SIZE];
    private final double[] weights = new double[SIZE];

    /**
     * @param maxLogit the largest logit after the division by the temperature, which must be finite
     * @param minP tokens that weigh less get a weight of zero
     */
    WeightBlock(float[] logits, double temperature, float maxLogit, double minP) {
        this.logits = logits;
        this.temperature = temperature;
        this.maxLogit = maxLogit;
        this.maxDistance = Math.min(FastExp.MAX_DISTANCE, SamplingRule.maxDistance(minP));
        this.pass = WeightPass.CHOICE.forElements(logits.length);
    }

    /** Weighs the block that starts at a token, and returns its weight. Positions past the last token weigh nothing. */
    double load(int from) {
        int length = Math.min(SIZE, logits.length - from);
        System.arraycopy(logits, from, scaled, 0, length);
        Arrays.fill(scaled, length, SIZE, Float.NEGATIVE_INFINITY);
        return pass.weigh(scaled, temperature, maxLogit, maxDistance, weights);
    }

    int tokens() {
        return logits.length;
    }

    double maxLogit() {
        return maxLogit;
    }

    /** Returns a logit of the block, divided by the temperature. */
    float scaled(int index) {
        return scaled[index];
    }

    double weight(int index) {
        return weights[index];
    }
}
