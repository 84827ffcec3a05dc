package org.steelworks.data.clean.duplicates;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.data.clean.MatchCriterion;

/**
 * Finds near-duplicates by verifying candidate pairs. Documents with an equal signature key form a bucket of
 * candidates. Documents are processed in input order, and each is compared with the earlier kept documents in its
 * buckets. A dropped document is never added to a bucket, so matches are not transitive, and each of many copies needs
 * only one comparison. An instance searches one partition of the buckets. Not thread-safe.
 */
final class VerifiedSearch {
    /** The number of recent kept documents stored per bucket. Larger buckets are caused by shared boilerplate. */
    private static final int BUCKET_CAPACITY = 32;

    /**
     * The comparison limit per document. Its buckets are visited round-robin, so that large ones cannot use up the
     * limit.
     */
    private static final int MAX_COMPARISONS = 48;

    private final MatchCriterion.Verified similarity;
    private final SignatureCache signatures;
    private final long[] compared = new long[MAX_COMPARISONS];

    /** For each bucket, the number of its kept documents and a ring buffer of the most recent ones. */
    private MappedLongs buckets;

    /** Where the bucket that is being read starts and ends in {@link #buckets}. */
    private long bucketStart;

    private long bucketEnd;

    /** Receives a duplicate and the kept document that it resembles. */
    interface Sink {
        /** Returns false if {@code document} must not be dropped in favour of {@code kept}. */
        boolean drop(long document, long kept) throws IOException;
    }

    VerifiedSearch(MatchCriterion.Verified similarity, SignatureCache signatures) {
        this.similarity = similarity;
        this.signatures = signatures;
    }

    /**
     * @param partition a {@link Buckets} file with all buckets of the partition's documents, in key order
     * @param folder receives temporary files
     * @param memoryLongs the sort buffer size. Sorting needs a second buffer of this size.
     */
    void search(Path partition, Path folder, int memoryLongs, Sink sink) throws IOException {
        Path ringBufferFile = folder.resolve("rings");
        try (RecordSorter memberships = new RecordSorter(folder, 2, memoryLongs)) {
            Buckets.read(partition, (first, document) -> {
                if (document == first) {
                    bucketStart = bucketEnd++;
                }
                bucketEnd = Math.min(bucketEnd + 1, bucketStart + 1 + BUCKET_CAPACITY);
                memberships.add(document, bucketStart);
            });
            try (MappedLongs mapped = new MappedLongs(ringBufferFile, bucketEnd)) {
                buckets = mapped;
                deduplicate(memberships.sorted(), sink);
            }
        }
        Files.delete(ringBufferFile);
    }

    /** @param sorted a record (document, bucket) for each bucket of each document */
    private void deduplicate(RecordSorter.SortedCursor sorted, Sink sink) throws IOException {
        long[] membership = new long[2];
        long[] bucketOffsets = new long[similarity.keys()];
        for (boolean more = sorted.next(membership); more; ) {
            long document = membership[0];
            int count = 0;
            for (; more && membership[0] == document; more = sorted.next(membership)) {
                bucketOffsets[count++] = membership[1];
            }
            if (!tryDrop(document, bucketOffsets, count, sink)) {
                keep(document, bucketOffsets, count);
            }
        }
    }

    private boolean tryDrop(long document, long[] bucketOffsets, int count, Sink sink) throws IOException {
        int comparisons = 0;
        boolean more = true;
        for (int age = 1; age <= BUCKET_CAPACITY && more; age++) {
            more = false;
            for (int i = 0; i < count; i++) {
                long position = buckets.get(bucketOffsets[i]) - age;
                if (position < 0) {
                    continue;
                }
                more = true;
                long kept = buckets.get(bucketOffsets[i] + 1 + (position & (BUCKET_CAPACITY - 1)));
                if (wasCompared(kept, comparisons)) {
                    continue;
                }
                if (similarity.check().test(signatures.get(document), signatures.get(kept))
                        && sink.drop(document, kept)) {
                    return true;
                }
                compared[comparisons++] = kept;
                if (comparisons == MAX_COMPARISONS) {
                    return false;
                }
            }
        }
        return false;
    }

    private boolean wasCompared(long document, int comparisons) {
        for (int i = 0; i < comparisons; i++) {
            if (compared[i] == document) {
                return true;
            }
        }
        return false;
    }

    private void keep(long document, long[] bucketOffsets, int count) {
        for (int i = 0; i < count; i++) {
            long keptCount = buckets.get(bucketOffsets[i]);
            buckets.put(bucketOffsets[i] + 1 + (keptCount & (BUCKET_CAPACITY - 1)), document);
            buckets.put(bucketOffsets[i], keptCount + 1);
        }
    }
}
