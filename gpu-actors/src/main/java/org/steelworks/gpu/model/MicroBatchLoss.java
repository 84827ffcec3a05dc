package org.steelworks.gpu.model;

/**
 * The loss of a micro-batch.
 *
 * @param value the loss with the recipe's normalization. A mean over no targets is NaN.
 * @param sum the sum over the targets, accumulated in fp64 chunk by chunk
 * @param targetCount the number of items that the loss averages over, usually target positions
 * @param metricSums the objective's metric sums, for reporting
 */
public record MicroBatchLoss(double value, double sum, long targetCount, double[] metricSums) {
    /** Adds two losses. Both must be sums, not means. */
    public MicroBatchLoss plus(MicroBatchLoss other) {
        double[] sums = metricSums.clone();
        for (int i = 0; i < sums.length; i++) {
            sums[i] += other.metricSums[i];
        }
        return new MicroBatchLoss(value + other.value, sum + other.sum, targetCount + other.targetCount, sums);
    }

    /** Returns a copy with different metric sums. */
    public MicroBatchLoss withMetricSums(double[] newMetrics) {
        return new MicroBatchLoss(value, sum, targetCount, newMetrics);
    }

    /** Creates a loss without metric sums. */
    public MicroBatchLoss(double value, double sum, long targetCount) {
        this(value, sum, targetCount, new double[0]);
    }
}
