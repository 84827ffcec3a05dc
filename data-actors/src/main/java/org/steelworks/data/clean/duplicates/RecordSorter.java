package org.steelworks.data.clean.duplicates;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;

/**
 * An external merge sort for records of a few longs, compared lexicographically as unsigned numbers. Each full buffer
 * is sorted and spilled as a run. All runs share one file. Not thread-safe.
 */
final class RecordSorter implements Closeable {
    private static final int MIN_BUFFER_LONGS = 64;
    private static final int MAX_BUFFER_LONGS = 1 << 16;
    private static final int INITIAL_RECORDS = 1024;
    /** The 2,048 offsets of a radix pass fit in the L1 cache. */
    private static final int DIGIT_BITS = 11;

    private final Path folder;
    private final int longsPerRecord;
    private final int keyLongs;
    private final int capacity;
    private long[] buffer;
    private Path file;
    private LongWriter writer;
    private LongFile reader;
    /** The number of runs in the spill file. Each has {@link #capacity} longs. */
    private int spilledRuns;

    private int usedLongs;
    /** Whether the buffered records are already sorted by their last long, which is usual for document numbers. */
    private boolean lastColumnSorted = true;

    /**
     * @param folder receives the spill file, which {@link #close} deletes
     * @param longsPerRecord the number of longs per record
     * @param memoryLongs the buffer size. Sorting needs a second buffer of this size.
     */
    RecordSorter(Path folder, int longsPerRecord, int memoryLongs) {
        this(folder, longsPerRecord, longsPerRecord, memoryLongs);
    }

    /** Sorts by the first {@code keyLongs} of each record only. Records with equal keys come in any order. */
    RecordSorter(Path folder, int longsPerRecord, int keyLongs, int memoryLongs) {
        this.keyLongs = keyLongs;
        this.folder = folder;
        this.longsPerRecord = longsPerRecord;
        capacity = Math.max(1, memoryLongs / longsPerRecord) * longsPerRecord;
        buffer = new long[Math.min(capacity, INITIAL_RECORDS * longsPerRecord)];
    }

    /** Iterates over the sorted records. */
    interface SortedCursor {
        /** Copies the next record to {@code destination}. At the end, returns false and leaves the array unchanged. */
        boolean next(long[] destination) throws IOException;
    }

    void add(long... record) throws IOException {
        if (usedLongs == capacity) {
            spill();
        } else if (usedLongs == buffer.length) {
            buffer = Arrays.copyOf(buffer, Math.min(capacity, 2 * usedLongs));
        }
        lastColumnSorted &=
                usedLongs == 0 || Long.compareUnsigned(buffer[usedLongs - 1], record[longsPerRecord - 1]) <= 0;
        System.arraycopy(record, 0, buffer, usedLongs, longsPerRecord);
        usedLongs += longsPerRecord;
    }

    /** Returns all records in order. No records may be added afterwards. */
    SortedCursor sorted() throws IOException {
        List<Run> openRuns = new ArrayList<>(List.of(new MemoryRun()));
        buffer = null;
        if (spilledRuns > 0) {
            writer.close();
            reader = new LongFile(file);
            int bufferLongs = Math.max(MIN_BUFFER_LONGS, Math.min(MAX_BUFFER_LONGS, capacity / spilledRuns));
            for (long run = 0; run < spilledRuns; run++) {
                openRuns.add(new FileRun(reader.range(run * capacity, capacity, bufferLongs)));
            }
        }
        PriorityQueue<Run> queue = new PriorityQueue<>(Comparator.comparing(r -> r.head, this::compare));
        for (Run run : openRuns) {
            if (run.advance()) {
                queue.add(run);
            }
        }
        return destination -> {
            Run smallest = queue.peek();
            if (smallest == null) {
                return false;
            }
            System.arraycopy(smallest.head, 0, destination, 0, longsPerRecord);
            boolean more = smallest.advance();
            if (!more || queue.size() > 1) {
                queue.poll();
                if (more) {
                    queue.add(smallest);
                }
            }
            return true;
        };
    }

    private void spill() throws IOException {
        if (file == null) {
            file = Files.createTempFile(folder, "runs-", ".sorted");
            writer = new LongWriter(file);
        }
        writer.write(sortBuffer(), usedLongs);
        spilledRuns++;
        usedLongs = 0;
        lastColumnSorted = true;
    }

    /** An LSD radix sort that skips bits that are equal in all records, so masked hashes need only a few passes. */
    private long[] sortBuffer() {
        long[] from = buffer;
        long[] to = new long[usedLongs];
        int[] offsets = new int[1 << DIGIT_BITS];
        for (int column = keyLongs - 1; column >= 0; column--) {
            long remainingBits = column == longsPerRecord - 1 && lastColumnSorted ? 0 : varyingBits(from, column);
            while (remainingBits != 0) {
                int shift = Long.numberOfTrailingZeros(remainingBits);
                distribute(from, to, column, shift, offsets);
                long[] swap = from;
                from = to;
                to = swap;
                remainingBits = shift + DIGIT_BITS < Long.SIZE ? remainingBits & -1L << (shift + DIGIT_BITS) : 0;
            }
        }
        return from;
    }

    /** Returns a mask of the bits of column {@code column} that vary between records. */
    private long varyingBits(long[] records, int column) {
        long varyingBits = 0;
        for (int i = column; i < usedLongs; i += longsPerRecord) {
            varyingBits |= records[i] ^ records[column];
        }
        return varyingBits;
    }

    /** A stable counting sort by one digit. */
    private void distribute(long[] from, long[] to, int column, int shift, int[] offsets) {
        Arrays.fill(offsets, 0);
        for (int i = column; i < usedLongs; i += longsPerRecord) {
            offsets[digit(from[i], shift)] += longsPerRecord;
        }
        int next = 0;
        for (int digit = 0; digit < offsets.length; digit++) {
            int size = offsets[digit];
            offsets[digit] = next;
            next += size;
        }
        for (int i = 0; i < usedLongs; i += longsPerRecord) {
            int digit = digit(from[i + column], shift);
            int target = offsets[digit];
            offsets[digit] = target + longsPerRecord;
            for (int j = 0; j < longsPerRecord; j++) {
                to[target + j] = from[i + j];
            }
        }
    }

    private static int digit(long value, int shift) {
        return (int) (value >>> shift) & (1 << DIGIT_BITS) - 1;
    }

    private int compare(long[] a, long[] b) {
        for (int i = 0; i < keyLongs; i++) {
            int order = Long.compareUnsigned(a[i], b[i]);
            if (order != 0) {
                return order;
            }
        }
        return 0;
    }

    @Override
    public void close() throws IOException {
        if (writer != null) {
            writer.close();
        }
        if (reader != null) {
            reader.close();
        }
        if (file != null) {
            Files.deleteIfExists(file);
        }
    }

    /** A sorted run whose current record is in {@code head}. */
    private abstract class Run {
        final long[] head = new long[longsPerRecord];
        private long remaining;

        Run(long records) {
            remaining = records;
        }

        boolean advance() throws IOException {
            if (remaining == 0) {
                return false;
            }
            remaining--;
            read();
            return true;
        }

        abstract void read() throws IOException;
    }

    private final class FileRun extends Run {
        private final LongFile.Cursor in;

        FileRun(LongFile.Cursor in) {
            super(capacity / longsPerRecord);
            this.in = in;
        }

        @Override
        void read() throws IOException {
            for (int i = 0; i < longsPerRecord; i++) {
                head[i] = in.next();
            }
        }
    }

    private final class MemoryRun extends Run {
        private final long[] sorted;
        private int offset;

        MemoryRun() {
            super(usedLongs / longsPerRecord);
            sorted = sortBuffer();
        }

        @Override
        void read() {
            System.arraycopy(sorted, offset, head, 0, longsPerRecord);
            offset += longsPerRecord;
        }
    }
}
