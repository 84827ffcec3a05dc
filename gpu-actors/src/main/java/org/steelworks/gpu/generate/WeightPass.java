package org.steelworks.gpu.generate;

import org.steelworks.gpu.tensor.VectorChoice;

/**
 * Estimates the softmax weights of a block of logits. Every form is within {@link FastExp#MAX_RELATIVE_ERROR}, so the
 * form never changes a sampled token.
 */
interface WeightPass {
    int BLOCK = 256;

    WeightPass SCALAR = (logits, temperature, maxLogit, maxDistance, weights) -> {
        double sum = 0;
        for (int i = 0; i < BLOCK; i++) {
            logits[i] = temperature == 1 ? logits[i] : (float) (logits[i] / temperature);
            double distance = maxLogit - logits[i];
            weights[i] = distance <= maxDistance ? FastExp.expNegative(distance) : 0;
            sum += weights[i];
        }
        return sum;
    };

    VectorChoice<WeightPass> CHOICE = new VectorChoice<>(
            "sampling", SCALAR, () -> VectorChoice.create(WeightPass.class, "SimdWeightPass"), 1L << 27);

    /**
     * Divides {@link #BLOCK} logits by the temperature, writes their weights, and returns the sum of the weights.
     *
     * @param maxLogit the largest logit of the vocabulary after the division
     * @param maxDistance logits further below it weigh nothing. At most {@link FastExp#MAX_DISTANCE}
     */
    double weigh(float[] logits, double temperature, double maxLogit, double maxDistance, double[] weights);
}
