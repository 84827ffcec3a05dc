package org.steelworks.data.clean.duplicates;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongUnaryOperator;
import java.util.stream.IntStream;
import org.agrona.CloseHelper;
import org.steelworks.data.clean.MatchCriterion;
import org.steelworks.data.clean.duplicates.SearchStage.Step;

/** Runs one attempt at a task of the duplicate search. {@link SearchStage.Step} describes each kind of task. */
final class SearchAttempt {
    /** The file that lists each distinct hash with its first document. */
    private static final String DISTINCT_FILE = "distinct";

    private final DuplicateSearch search;
    private final SignatureSource source;
    private final SearchTask task;
    private final int deduplicatorIndex;
    private final MatchCriterion similarity;
    private final Path folder;
    private final int memoryLongs;

    /** @param folder receives the result and temporary files */
    SearchAttempt(DuplicateSearch search, SearchTask task, Path folder, int memoryLongs) {
        this.search = search;
        this.source = search.source();
        this.task = task;
        this.deduplicatorIndex = task.stage().deduplicator();
        this.similarity = source.deduplicators().get(deduplicatorIndex).similarity();
        this.folder = folder;
        this.memoryLongs = memoryLongs;
    }

    void run() throws IOException {
        switch (task.stage().step()) {
            case KEYS -> table().write(task.number(), folder);
            case SORT -> sort();
            case NEAR -> findNearPairs((MatchCriterion.WithinHammingDistance) similarity);
            case PARTITION -> partition();
            case VERIFY -> verify((MatchCriterion.Verified) similarity);
            case MARK -> markDuplicates();
        }
    }

    private KeyTable table() {
        return new KeyTable(source, deduplicatorIndex, results(Step.KEYS));
    }

    private List<Path> results(Step step) {
        return search.resultFolders(deduplicatorIndex, step);
    }

    /** Returns this task's contiguous slice of the indices 0 to {@code total - 1}. */
    private int[] assignedIndices(int total) {
        int tasks = task.stage().size();
        return IntStream.range(task.number() * total / tasks, (task.number() + 1) * total / tasks)
                .toArray();
    }

    private void sort() throws IOException {
        KeyTable table = table();
        int width = table.longsPerKey();
        try (Duplicates earlierDuplicates = search.resultBefore(deduplicatorIndex);
                LongWriter buckets = new LongWriter(folder.resolve(Buckets.FILE));
                LongWriter distinct = similarity instanceof MatchCriterion.WithinHammingDistance
                        ? new LongWriter(folder.resolve(DISTINCT_FILE))
                        : null) {
            for (int key :
                    assignedIndices(KeyTable.keyCount(source.deduplicators().get(deduplicatorIndex)))) {
                try (RecordSorter sorter = new RecordSorter(folder, width + 1, memoryLongs)) {
                    table.read(key, record -> {
                        if (earlierDuplicates.droppedBy(record[width]) == 0) {
                            sorter.add(record);
                        }
                    });
                    writeBuckets(sorter.sorted(), width, buckets, distinct);
                }
            }
        }
    }

    /** @param distinct receives the first record of each key; may be null */
    private static void writeBuckets(
            RecordSorter.SortedCursor sorted, int width, LongWriter buckets, LongWriter distinct) throws IOException {
        long[] record = new long[width + 1];
        long[] first = new long[width + 1];
        for (long size = 0; sorted.next(record); size++) {
            if (size == 0 || first[0] != record[0] || !Arrays.equals(first, 0, width, record, 0, width)) {
                System.arraycopy(record, 0, first, 0, record.length);
                size = 0;
                if (distinct != null) {
                    distinct.write(record, record.length);
                }
            } else if (size == 1) {
                Buckets.writePair(buckets, first[width], record[width]);
            } else {
                Buckets.write(buckets, first[width], record[width]);
            }
        }
    }

    private void findNearPairs(MatchCriterion.WithinHammingDistance nearSimilarity) throws IOException {
        List<Long> masks = HashBlocks.masks(nearSimilarity);
        try (LongFile distinct = new LongFile(results(Step.SORT).get(0).resolve(DISTINCT_FILE));
                LongWriter pairs = new LongWriter(folder.resolve(Buckets.FILE))) {
            for (int number : assignedIndices(masks.size())) {
                long mask = masks.get(number);
                compareWithinMaskGroups(mask, distinct.all(), new NearGroup(nearSimilarity, mask, pairs));
            }
        }
    }

    /** Sorts the hashes by their masked bits, and compares the hashes within each group that agrees in those bits. */
    private void compareWithinMaskGroups(long mask, LongFile.Cursor distinct, NearGroup group) throws IOException {
        try (RecordSorter sorter = new RecordSorter(folder, 3, 1, memoryLongs)) {
            while (distinct.hasNext()) {
                long hash = distinct.next();
                sorter.add(hash & mask, hash, distinct.next());
            }
            RecordSorter.SortedCursor sorted = sorter.sorted();
            long[] record = new long[3];
            for (long key = 0; sorted.next(record); key = record[0]) {
                if (record[0] != key) {
                    group.clear();
                }
                group.add(record[1], record[2]);
            }
        }
    }

    /**
     * Partitions the buckets by connected component. Documents in different components cannot affect each other, so the
     * partitions are verified independently.
     */
    private void partition() throws IOException {
        int count = results(Step.VERIFY).size();
        List<LongWriter> partitions = new ArrayList<>();
        try (DiskUnionFind clusters = clusters()) {
            readBuckets(Step.SORT, clusters::union);
            for (int i = 0; i < count; i++) {
                partitions.add(new LongWriter(folder.resolve(Buckets.FILE + i)));
            }
            readBuckets(Step.SORT, (first, document) -> {
                // Fibonacci hashing, because duplicates may occur at regular intervals
                int hash = (int) ((clusters.find(first) * 0x9E3779B97F4A7C15L) >>> 33);
                Buckets.write(partitions.get(hash % count), first, document);
            });
        } finally {
            CloseHelper.closeAll(partitions);
        }
    }

    private void verify(MatchCriterion.Verified verified) throws IOException {
        Path partition = results(Step.PARTITION).get(0).resolve(Buckets.FILE + task.number());
        try (SignatureCache signatures = new SignatureCache(table());
                LongWriter pairs = new LongWriter(folder.resolve(Buckets.FILE))) {
            new VerifiedSearch(verified, signatures).search(partition, folder, memoryLongs, (document, kept) -> {
                boolean dropped = mayDrop(document, kept);
                if (dropped) {
                    Buckets.writePair(pairs, kept, document);
                }
                return dropped;
            });
        }
    }

    private void markDuplicates() throws IOException {
        try (DropBitmap marks = DropBitmap.create(folder, source)) {
            if (similarity instanceof MatchCriterion.Equal) {
                markBuckets(Step.SORT, first -> first, marks);
            } else if (similarity instanceof MatchCriterion.Verified) {
                markBuckets(Step.VERIFY, first -> first, marks);
            } else {
                markClusters(marks);
            }
            marks.save();
        }
    }

    /** @param kept maps a bucket's first document to the one reported as kept */
    private void markBuckets(Step step, LongUnaryOperator kept, DropBitmap marks) throws IOException {
        readBuckets(step, (first, document) -> {
            if (mayDrop(document, first)) {
                marks.drop(document, kept.applyAsLong(first));
            }
        });
    }

    private void markClusters(DropBitmap marks) throws IOException {
        try (DiskUnionFind clusters = clusters()) {
            if (similarity instanceof MatchCriterion.WithinHammingDistance) {
                readBuckets(Step.NEAR, clusters::union);
                // the clusters hold only the first document of each hash
                markBuckets(Step.SORT, clusters::find, marks);
            } else {
                readBuckets(Step.SORT, clusters::union);
            }
            for (long document = 0; document < source.documentCount(); document++) {
                long kept = clusters.find(document);
                if (mayDrop(document, kept)) {
                    marks.drop(document, kept);
                }
            }
        }
    }

    private boolean mayDrop(long document, long kept) {
        return document != kept && !source.related().test(document, kept);
    }

    private DiskUnionFind clusters() throws IOException {
        return new DiskUnionFind(folder.resolve("clusters"), source.documentCount());
    }

    private void readBuckets(Step step, Buckets.Sink sink) throws IOException {
        for (Path result : results(step)) {
            Buckets.read(result.resolve(Buckets.FILE), sink);
        }
    }
}
