package org.steelworks.data.plan;

/**
 * Maps steps and leaves to samples, independently of the number of workers. Step s, counted from 1, has the samples
 * (s-1)·globalBatch … s·globalBatch - 1. Its leaves are consecutive groups of microBatch·accumulate samples.
 *
 * @param globalBatch the number of sequences per step
 * @param microBatch the number of sequences per forward and backward pass
 * @param accumulate the number of micro-batches accumulated in a leaf
 */
public record FeedPlan(int globalBatch, int microBatch, int accumulate) {

    public FeedPlan {
        if (globalBatch < 1 || microBatch < 1 || accumulate < 1) {
            throw new IllegalArgumentException(
                    "train.global_batch, train.micro_batch and train.accumulate must be at least 1, got " + globalBatch
                            + ", " + microBatch + " and " + accumulate);
        }
        if (globalBatch % Math.multiplyExact(microBatch, accumulate) != 0) {
            throw new IllegalArgumentException("train.global_batch " + globalBatch
                    + " is not a multiple of micro_batch × accumulate = " + microBatch + " × " + accumulate
                    + ": a step must be a whole number of leaves");
        }
    }

    /** The number of sequences per leaf. */
    public int leafSamples() {
        return microBatch * accumulate;
    }

    /** The number of leaves per step. */
    public int leaves() {
        return globalBatch / leafSamples();
    }

    /** Returns the samples of a 1-based step. */
    public SampleRange step(long step) {
        checkStep(step);
        return new SampleRange(Math.multiplyExact(step - 1, (long) globalBatch), globalBatch);
    }

    /** The samples of one leaf, 0 to {@link #leaves} - 1. */
    public SampleRange leaf(long step, int leaf) {
        if (leaf < 0 || leaf >= leaves()) {
            throw new IllegalArgumentException("leaf " + leaf + " is not one of a step's " + leaves());
        }
        return new SampleRange(step(step).first() + (long) leaf * leafSamples(), leafSamples());
    }

    /**
     * Returns the next sample index after {@code stepsDone} steps. With the data ledger, it is the data loader's whole
     * state.
     */
    public long nextSample(long stepsDone) {
        return Math.multiplyExact(stepsDone, (long) globalBatch);
    }

    private static void checkStep(long step) {
        if (step < 1) {
            throw new IllegalArgumentException("steps count from 1, got " + step);
        }
    }
}
