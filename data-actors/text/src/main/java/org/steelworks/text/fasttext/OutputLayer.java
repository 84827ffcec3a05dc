package org.steelworks.text.fasttext;

/**
 * The output layer of a fastText model. It picks the most likely label for a line's mean embedding. Implementations are
 * thread-safe.
 */
interface OutputLayer {
    /** The log probability that represents no prediction. */
    float LOG_ZERO = Float.NEGATIVE_INFINITY;

    /**
     * The top prediction.
     *
     * @param label the label index, or -1 if there is none
     * @param logarithm the natural logarithm of its probability
     */
    record Prediction(int label, float logarithm) {
        static final Prediction NONE = new Prediction(-1, LOG_ZERO);
    }

    /** Returns the most likely label. The last one wins on ties. */
    Prediction predict(float[] meanEmbedding);

    /** Adds the same epsilon as fastText, to avoid the logarithm of zero. */
    static float logarithm(float probability) {
        return (float) StrictMath.log(probability + 1e-5);
    }

    static float exponential(float value) {
        return (float) StrictMath.exp(value);
    }

    /** @throws IllegalStateException if the dot product is NaN */
    static float requireNotNaN(float product) {
        if (Float.isNaN(product)) {
            throw new IllegalStateException("the fastText model's numbers are not finite: train it again");
        }
        return product;
    }
}
