package org.steelworks.core.step;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.steelworks.core.digest.Digest128;

/**
 * Holds the digests of the weights after a decided step. Digests of this member's primary buckets go into the ledger.
 * Digests of its replicas are compared with those of their primaries. Not thread-safe.
 */
final class WeightDigests {
    private static final Digest128[] NONE = {};

    private final Map<Integer, Digest128> replicaDigests = new HashMap<>();
    private Digest128[] primaryDigests = NONE;
    private int[] requestedBuckets = {};
    private int primaryCount;
    private boolean isPending;

    /** Discards the digests of an earlier step. */
    void clear() {
        primaryDigests = NONE;
        replicaDigests.clear();
        isPending = false;
    }

    /**
     * Starts a new round of digests.
     *
     * @param primaryBuckets this member's primary buckets
     * @param replicaBuckets the buckets that it holds as replicas
     * @return all these buckets, in the order in which their digests are expected
     */
    int[] begin(int[] primaryBuckets, IntStream replicaBuckets) {
        clear();
        isPending = true;
        primaryCount = primaryBuckets.length;
        requestedBuckets =
                IntStream.concat(Arrays.stream(primaryBuckets), replicaBuckets).toArray();
        return requestedBuckets;
    }

    /** Returns whether digests are still being computed. */
    boolean isPending() {
        return isPending;
    }

    void complete(Digest128... digests) {
        isPending = false;
        primaryDigests = Arrays.copyOf(digests, primaryCount);
        for (int i = primaryCount; i < digests.length; i++) {
            replicaDigests.put(requestedBuckets[i], digests[i]);
        }
    }

    /** Returns the digests of the primary buckets in order, or an empty array if none are due. */
    Digest128[] primaryDigests() {
        return primaryDigests;
    }

    /** Returns the first bucket whose replica differs from the primary's digest in {@code prepared}, or -1. */
    int firstMismatch(Prepared prepared) {
        for (int i = 0; i < prepared.weightsDigests().length; i++) {
            Digest128 replicaDigest = replicaDigests.get(prepared.buckets()[i]);
            if (replicaDigest != null && !replicaDigest.equals(prepared.weightsDigests()[i])) {
                return prepared.buckets()[i];
            }
        }
        return -1;
    }
}
