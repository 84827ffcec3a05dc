package org.steelworks.gpu.model;

/**
 * What a micro-batch's forward pass says.
 *
 * @param value the loss as the recipe normalises it; NaN without any target
 * @param sum over the targets, added in fp64 chunk by chunk
 * @param targets positions that count, or whatever else the loss is a mean of
 * @param figures sums for people, as the objective has them
 */
public record MicroBatchLoss(double value, double sum, long targets, double[] figures) {
    /** Both together, of losses that are sums. */
    public MicroBatchLoss plus(MicroBatchLoss other) {
        double[] both = figures.clone();
        for (int i = 0; i < both.length; i++) {
            both[i] += other.figures[i];
        }
        return new MicroBatchLoss(value + other.value, sum + other.sum, targets + other.targets, both);
    }

    /** The same with other figures. */
    public MicroBatchLoss with(double[] others) {
        return new MicroBatchLoss(value, sum, targets, others);
    }

    /** Without figures. */
    public MicroBatchLoss(double value, double sum, long targets) {
        this(value, sum, targets, new double[0]);
    }
}
