package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;

/**
 * Computes a step's outcome from all members' Prepared frames. Losses are summed in leaf order and squared norms in
 * bucket order, so the result is independent of the number of members.
 */
public final class OutcomeRule {
    /** PyTorch's guard in the clip coefficient: min(1, max / (norm + 1e-6)). */
    private static final double CLIP_EPSILON = 1e-6;

    /**
     * @param decision the decision; present even for a non-finite step, because its digest is needed
     * @param finite whether the loss and gradient are finite
     * @param reason describes the non-finite value
     */
    public record Outcome(Decision decision, boolean finite, String reason) {}

    private final StepSpec spec;

    public OutcomeRule(StepSpec spec) {
        this.spec = spec;
    }

    /**
     * Decides a step.
     *
     * @param appliedBefore AdamW's step count before this step
     * @param skip whether to skip the update
     * @param prepared one frame per member; together they cover each bucket and leaf once
     */
    public Outcome decide(long step, long appliedBefore, boolean skip, List<Prepared> prepared) {
        double[] losses = new double[spec.leaves()];
        long targetCount = 0;
        double[] metrics = new double[0];
        double[] gradSquaredNormByBucket = new double[spec.buckets()];
        Digest128[] bucketDigests = new Digest128[spec.buckets()];
        for (Prepared message : prepared) {
            LeafSums leaves = message.leaves();
            int metricsPerLeaf = leaves.metricsPerLeaf();
            if (metricsPerLeaf > 0) {
                metrics = metrics.length == 0 ? new double[metricsPerLeaf * losses.length] : metrics;
                System.arraycopy(
                        leaves.metrics(), 0, metrics, metricsPerLeaf * message.firstLeaf(), leaves.metrics().length);
            }
            System.arraycopy(leaves.losses(), 0, losses, message.firstLeaf(), leaves.losses().length);
            targetCount += Arrays.stream(leaves.targetCounts()).sum();
            for (int i = 0; i < message.buckets().length; i++) {
                gradSquaredNormByBucket[message.buckets()[i]] = message.squares()[i];
                bucketDigests[message.buckets()[i]] = message.digests()[i];
            }
        }
        double loss = 0;
        for (double leafLoss : losses) {
            loss += leafLoss;
        }
        // The reduced gradient is the mean over leaves. If leaf losses are sums, multiplying it by leaves / targets
        // gives the gradient of the per-token mean.
        double divisor = spec.perToken() ? targetCount : spec.leaves();
        loss /= divisor;
        double meanScale = spec.leaves() / divisor;
        double squaredNorm = 0;
        for (double bucketSquaredNorm : gradSquaredNormByBucket) {
            squaredNorm += bucketSquaredNorm;
        }
        double norm = StrictMath.sqrt(squaredNorm) * meanScale;
        boolean finite = Double.isFinite(loss) && Double.isFinite(norm);
        double clipCoefficient = spec.gradClip() > 0 ? Math.min(1.0, spec.gradClip() / (norm + CLIP_EPSILON)) : 1.0;
        boolean apply = finite && !skip;
        Decision decision = new Decision(
                step,
                apply,
                apply ? appliedBefore + 1 : appliedBefore,
                loss,
                norm,
                clipCoefficient * meanScale,
                spec.learningRate().applyAsDouble(step),
                spec.digestFold().apply(bucketDigests),
                null,
                null,
                null,
                sums(metrics, losses.length));
        String reason = Double.isFinite(loss) ? "gradient norm " + norm : "loss " + loss;
        return new Outcome(decision, finite, reason);
    }

    /** Sums each logging metric in leaf order. */
    private static List<Double> sums(double[] metrics, int leaves) {
        int metricsPerLeaf = metrics.length / leaves;
        List<Double> sums = new ArrayList<>();
        for (int metric = 0; metric < metricsPerLeaf; metric++) {
            double sum = 0;
            for (int leaf = 0; leaf < leaves; leaf++) {
                sum += metrics[leaf * metricsPerLeaf + metric];
            }
            sums.add(sum);
        }
        return sums;
    }

    /** Returns the digest of the weights before the prepared step, or null if the frames carry no weight digests. */
    Digest128 weightsDigest(List<Prepared> prepared) {
        Digest128[] bucketDigests = new Digest128[spec.buckets()];
        for (Prepared message : prepared) {
            if (message.weightsDigests().length != message.buckets().length) {
                return null;
            }
            for (int i = 0; i < message.buckets().length; i++) {
                bucketDigests[message.buckets()[i]] = message.weightsDigests()[i];
            }
        }
        return spec.digestFold().apply(bucketDigests);
    }
}
