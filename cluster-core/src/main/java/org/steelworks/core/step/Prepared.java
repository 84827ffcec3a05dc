package org.steelworks.core.step;

import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.AuditDigests;
import org.steelworks.core.generation.ValidationLosses;

/**
 * The message that a member broadcasts once it has the reduced gradient of every bucket that it holds. Each member
 * derives the same decision from the full set of these messages.
 *
 * @param buckets the ordinals of the sender's primary buckets, ascending
 * @param squares the fp64 sum of squares of each primary bucket's reduced gradient
 * @param digests the digest of each primary bucket's reduced gradient
 * @param firstLeaf the first leaf that the sender computed
 * @param leaves the results of the sender's leaves
 * @param weightsDigests the digest of each primary bucket's weights before this step, or empty if the previous step has
 *     no weights digest
 * @param validation the sender's validation losses for the weights before this step
 * @param audit null unless the step is audited
 */
public record Prepared(
        long step,
        int[] buckets,
        double[] squares,
        Digest128[] digests,
        int firstLeaf,
        LeafSums leaves,
        Digest128[] weightsDigests,
        ValidationLosses validation,
        Audit audit) {
    /** @param autoSteps the automatic interval that the sender's timing requires */
    public record Audit(AuditDigests digests, long autoSteps) {}
}
