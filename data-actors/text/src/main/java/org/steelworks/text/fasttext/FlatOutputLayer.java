package org.steelworks.text.fasttext;

/**
 * An output layer with one weight row per label. It applies a softmax to the logits or, for independent labels, a
 * sigmoid. Like fastText, it reads the sigmoid from a table of 513 values.
 */
final class FlatOutputLayer implements OutputLayer {
    private static final int STEPS = 512;
    private static final float MAX_LOGIT = 8;

    private final Rows rows;
    private final int labels;
    /** The sigmoid table, or null for a softmax layer. */
    private final float[] sigmoid;

    private FlatOutputLayer(Rows rows, int labels, float[] sigmoid) {
        this.rows = rows;
        this.labels = labels;
        this.sigmoid = sigmoid;
    }

    static FlatOutputLayer softmax(Rows rows, int labels) {
        return new FlatOutputLayer(rows, labels, null);
    }

    static FlatOutputLayer sigmoid(Rows rows, int labels) {
        float[] table = new float[STEPS + 1];
        for (int i = 0; i <= STEPS; i++) {
            float x = 2 * MAX_LOGIT * i / STEPS - MAX_LOGIT;
            table[i] = (float) (1.0 / (1.0 + OutputLayer.exponential(-x)));
        }
        return new FlatOutputLayer(rows, labels, table);
    }

    @Override
    public Best of(float[] average) {
        float[] probabilities = new float[labels];
        for (int i = 0; i < labels; i++) {
            probabilities[i] = OutputLayer.requireNotNaN(rows.dot(average, i));
        }
        if (sigmoid == null) {
            softmax(probabilities);
        } else {
            for (int i = 0; i < labels; i++) {
                probabilities[i] = sigmoid(probabilities[i]);
            }
        }
        Best best = Best.NONE;
        for (int i = 0; i < labels; i++) {
            float logProbability = OutputLayer.logarithm(probabilities[i]);
            if (logProbability >= best.logarithm()) {
                best = new Best(i, logProbability);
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
        return x > MAX_LOGIT ? 1 : sigmoid[(int) ((x + MAX_LOGIT) * STEPS / MAX_LOGIT / 2)];
    }
}
