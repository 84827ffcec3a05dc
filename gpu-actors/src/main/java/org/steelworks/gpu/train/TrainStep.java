package org.steelworks.gpu.train;

import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.step.LeafSums;
import org.steelworks.core.step.OutcomeRule;
import org.steelworks.core.step.Prepared;
import org.steelworks.core.step.StepSpec;
import org.steelworks.gpu.reduce.BucketReducer;

/**
 * A single-worker training step with the same results as any cluster. Used to verify a ledger by replay. Device thread
 * only.
 */
public final class TrainStep {
    private final RunDevice device;
    private final StepSpec spec;
    private final OutcomeRule outcomes;
    private final int[] buckets;

    public TrainStep(RunDevice device, StepSpec spec) {
        this.device = device;
        this.spec = spec;
        this.outcomes = new OutcomeRule(spec);
        this.buckets = device.memory().buckets().buckets().stream()
                .mapToInt(Bucket::ordinal)
                .toArray();
    }

    /** Loads the weights and optimizer state of all buckets from {@code base}. */
    public void load(Base base) throws java.io.IOException {
        for (int bucket : buckets) {
            device.load(base, bucket, true);
        }
    }

    /**
     * Computes and applies one step. A non-finite step is not applied.
     *
     * @param optimizerStepCount AdamW's step count before this step
     * @param tokens returns the tokens of a leaf
     */
    public Decision run(long step, long optimizerStepCount, IntFunction<int[]> tokens) throws InterruptedException {
        LeafRange allLeaves = new LeafRange(0, spec.leaves());
        LeafSums leaves = device.compute(step, allLeaves, tokens, () -> false, RootListener.NONE);
        List<ExchangePlan.Root> roots = ExchangePlan.roots(new LeafTree(spec.leaves()), List.of(allLeaves));
        double[] gradSquaredNormByBucket = new double[buckets.length];
        Digest128[] digests = new Digest128[buckets.length];
        for (int bucket : buckets) {
            BucketReducer.Reduced reduced = device.reduce(bucket, roots, 0).orElseThrow();
            gradSquaredNormByBucket[bucket] = reduced.sumOfSquares();
            digests[bucket] = reduced.digest();
        }
        Prepared prepared = new Prepared(
                step,
                buckets,
                gradSquaredNormByBucket,
                digests,
                0,
                leaves,
                new Digest128[0],
                ValidationLosses.NONE,
                null);
        Decision decision = outcomes.decide(step, optimizerStepCount, false, List.of(prepared))
                .decision();
        if (!device.apply(decision, buckets, bucket -> {}).isEmpty()) {
            throw new IllegalStateException("step " + step + " lost a locally computed gradient");
        }
        boolean digestDue = step % spec.weightsDigestEvery() == 0;
        return digestDue
                ? decision.withWeightsDigest(spec.digestFold().apply(device.digestWeights(buckets)))
                : decision;
    }
}
