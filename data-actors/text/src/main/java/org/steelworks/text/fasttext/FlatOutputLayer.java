package org.steelworks.text.fasttext;

/**
 * An output layer with one weight row per label. It applies a softmax to the logits or, for independent labels, a
 * sigmoid. Like fastText, it reads the sigmoid from a table of 513 values.
 */
final class FlatOutputLayer implements OutputLayer {
    private static final int SIGMOID_TABLE_SIZE = 512;
    private static final float MAX_LOGIT = 8;

    private final Rows weights;
    private final int labelCount;
    /** The sigmoid table, or null for a softmax layer. */
    private final float[] sigmoid;

    private FlatOutputLayer(Rows weights, int labelCount, float[] sigmoid) {
        this.weights = weights;
        this.labelCount = labelCount;
        this.sigmoid = sigmoid;
    }

    static FlatOutputLayer softmax(Rows weights, int labelCount) {
        return new FlatOutputLayer(weights, labelCount, null);
    }

    static FlatOutputLayer sigmoid(Rows weights, int labelCount) {
        float[] table = new float[SIGMOID_TABLE_SIZE + 1];
        for (int i = 0; i <= SIGMOID_TABLE_SIZE; i++) {
            float x = 2 * MAX_LOGIT * i / SIGMOID_TABLE_SIZE - MAX_LOGIT;
            table[i] = (float) (1.0 / (1.0 + OutputLayer.exponential(-x)));
        }
        return new FlatOutputLayer(weights, labelCount, table);
    }

    @Override
    public Prediction predict(float[] hidden) {
        float[] probabilities = new float[labelCount];
        for (int i = 0; i < labelCount; i++) {
            probabilities[i] = OutputLayer.requireNotNaN(weights.dot(hidden, i));
        }
        if (sigmoid == null) {
            softmax(probabilities);
        } else {
            for (int i = 0; i < labelCount; i++) {
                probabilities[i] = sigmoid(probabilities[i]);
            }
        }
        Prediction best = Prediction.NONE;
        for (int i = 0; i < labelCount; i++) {
            float logProbability = OutputLayer.logarithm(probabilities[i]);
            if (logProbability >= best.logarithm()) {
                best = new Prediction(i, logProbability);
            }
        }
        return best;
    }

    private static void softmax(float[] values) {
        float largest = values[0];
        for (float value : values) {
            largest = Math.max(largest, value);
        }
        float sum = 0;
        for (int i = 0; i < values.length; i++) {
            values[i] = OutputLayer.exponential(values[i] - largest);
            sum += values[i];
        }
        for (int i = 0; i < values.length; i++) {
            values[i] /= sum;
        }
    }

    private float sigmoid(float x) {
        if (x < -MAX_LOGIT) {
            return 0;
        }
        return x > MAX_LOGIT ? 1 : sigmoid[(int) ((x + MAX_LOGIT) * SIGMOID_TABLE_SIZE / MAX_LOGIT / 2)];
    }
}
