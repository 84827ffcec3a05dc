package org.steelworks.data.clean.duplicates;

import java.io.IOException;
import java.util.Arrays;
import org.steelworks.data.clean.MatchCriterion;

/**
 * Finds near-duplicate pairs among hashes that are equal under a mask, by comparing each new hash with all earlier
 * ones. To avoid redundant output, a pair is written only for the first mask that it matches, and only if earlier pairs
 * do not already connect its documents. Not thread-safe.
 */
final class NearGroup {
    private final int maxHammingDistance;
    private final long[] skippedBlocks;
    private final LongWriter pairs;
    private long[] documents = new long[64];
    private long[] hashes = new long[64];
    private int[] parents = new int[64];
    private int size;

    NearGroup(MatchCriterion.WithinHammingDistance near, long mask, LongWriter pairs) {
        this.maxHammingDistance = near.distance();
        this.skippedBlocks = HashBlocks.skippedBlocks(near, mask);
        this.pairs = pairs;
    }

    void clear() {
        size = 0;
    }

    void add(long hash, long document) throws IOException {
        if (size == hashes.length) {
            documents = Arrays.copyOf(documents, 2 * size);
            hashes = Arrays.copyOf(hashes, 2 * size);
            parents = Arrays.copyOf(parents, 2 * size);
        }
        documents[size] = document;
        hashes[size] = hash;
        parents[size] = size;
        for (int i = 0; i < size; i++) {
            long difference = hashes[i] ^ hash;
            if (Long.bitCount(difference) <= maxHammingDistance && isFirstMask(difference) && root(i) != size) {
                parents[root(i)] = size;
                Buckets.writePair(pairs, documents[i], document);
            }
        }
        size++;
    }

    private boolean isFirstMask(long difference) {
        for (long block : skippedBlocks) {
            if ((difference & block) == 0) {
                return false;
            }
        }
        return true;
    }

    private int root(int member) {
        int current = member;
        while (parents[current] != current) {
            parents[current] = parents[parents[current]];
            current = parents[current];
        }
        return current;
    }
}
