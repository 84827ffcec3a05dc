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

    private final Map<Integer, Digest128> copies = new HashMap<>();
    private Digest128[] own = NONE;
    private int[] asked = {};
    private int primaries;
    private boolean outstanding;

    /** Discards the digests of an earlier step. */
    void clear() {
        own = NONE;
        copies.clear();
        outstanding = false;
    }

    /**
     * Starts a new round of digests.
     *
     * @param primary this member's primary buckets
     * @param copied the buckets that it holds as replicas
     * @return all these buckets, in the order in which their digests are expected
     */
    int[] begin(int[] primary, IntStream copied) {
        clear();
        outstanding = true;
        primaries = primary.length;
        asked = IntStream.concat(Arrays.stream(primary), copied).toArray();
        return asked;
    }

    /** Returns whether digests are still being computed. */
    boolean outstanding() {
        return outstanding;
    }

    void made(Digest128... digests) {
        outstanding = false;
        own = Arrays.copyOf(digests, primaries);
        for (int i = primaries; i < digests.length; i++) {
            copies.put(asked[i], digests[i]);
        }
    }

    /** Returns the digests of the primary buckets in order, or an empty array if none are due. */
    Digest128[] own() {
        return own;
    }

    /** Returns the first bucket whose replica differs from the primary's digest in {@code share}, or -1. */
    int differing(Prepared share) {
        for (int i = 0; i < share.weightsDigests().length; i++) {
            Digest128 copy = copies.get(share.buckets()[i]);
            if (copy != null && !copy.equals(share.weightsDigests()[i])) {
                return share.buckets()[i];
            }
        }
        return -1;
    }
}
