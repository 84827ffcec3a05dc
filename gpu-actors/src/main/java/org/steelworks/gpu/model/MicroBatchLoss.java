package org.steelworks.gpu.model;

/**
 * The loss of a micro-batch.
 *
 * @param value the loss with the recipe's normalization. A mean over no targets is NaN.
 * @param sum the sum over the targets, accumulated in fp64 chunk by chunk
 * @param targets the number of items that the loss averages over, usually target positions
 * @param figures the objective's metric sums, for reporting
 */
public record MicroBatchLoss(double value, double sum, long targets, double[] figures) {
    /** Adds two losses. Both must be sums, not means. */
    public MicroBatchLoss plus(MicroBatchLoss other) {
        double[] sums = figures.clone();
        for (int i = 0; i < sums.length; i++) {
            sums[i] += other.figures[i];
        }
        return new MicroBatchLoss(value + other.value, sum + other.sum, targets + other.targets, sums);
    }

    /** Returns a copy with different metric sums. */
    public MicroBatchLoss with(double[] newMetrics) {
        return new MicroBatchLoss(value, sum, targets, newMetrics);
    }

    /** Creates a loss without metric sums. */
    public MicroBatchLoss(double value, double sum, long targets) {
        this(value, sum, targets, new double[0]);
    }
}
