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
    private final int longs;
    private final int keyLongs;
    private final int capacity;
    private long[] buffer;
    private Path file;
    private LongWriter writer;
    private LongFile reader;
    /** The number of runs in the spill file. Each has {@link #capacity} longs. */
    private int runs;

    private int used;
    /** Whether the buffered records are already sorted by their last long, which is usual for document numbers. */
    private boolean lastColumnSorted = true;

    /**
     * @param folder receives the spill file, which {@link #close} deletes
     * @param longs the number of longs per record
     * @param memoryLongs the buffer size. Sorting needs a second buffer of this size.
     */
    RecordSorter(Path folder, int longs, int memoryLongs) {
        this(folder, longs, longs, memoryLongs);
    }

    /** Sorts by the first {@code keyLongs} of each record only. Records with equal keys come in any order. */
    RecordSorter(Path folder, int longs, int keyLongs, int memoryLongs) {
        this.keyLongs = keyLongs;
        this.folder = folder;
        this.longs = longs;
        capacity = Math.max(1, memoryLongs / longs) * longs;
        buffer = new long[Math.min(capacity, INITIAL_RECORDS * longs)];
    }

    /** Iterates over the sorted records. */
    interface Sorted {
        /** Copies the next record to {@code into}. At the end, returns false and leaves the array unchanged. */
        boolean next(long[] into) throws IOException;
    }

    void add(long... record) throws IOException {
        if (used == capacity) {
            spill();
        } else if (used == buffer.length) {
            buffer = Arrays.copyOf(buffer, Math.min(capacity, 2 * used));
        }
        lastColumnSorted &= used == 0 || Long.compareUnsigned(buffer[used - 1], record[longs - 1]) <= 0;
        System.arraycopy(record, 0, buffer, used, longs);
        used += longs;
    }

    /** Returns all records in order. No records may be added afterwards. */
    Sorted sorted() throws IOException {
        List<Run> open = new ArrayList<>(List.of(new MemoryRun()));
        buffer = null;
        if (runs > 0) {
            writer.close();
            reader = new LongFile(file);
            int bufferLongs = Math.max(MIN_BUFFER_LONGS, Math.min(MAX_BUFFER_LONGS, capacity / runs));
            for (long run = 0; run < runs; run++) {
                open.add(new FileRun(reader.range(run * capacity, capacity, bufferLongs)));
            }
        }
        PriorityQueue<Run> queue = new PriorityQueue<>(Comparator.comparing(r -> r.head, this::compare));
        for (Run run : open) {
            if (run.advance()) {
                queue.add(run);
            }
        }
        return into -> {
            Run smallest = queue.peek();
            if (smallest == null) {
                return false;
            }
            System.arraycopy(smallest.head, 0, into, 0, longs);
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
        writer.write(sortedMemory(), used);
        runs++;
        used = 0;
        lastColumnSorted = true;
    }

    /** An LSD radix sort that skips bits that are equal in all records, so masked hashes need only a few passes. */
    private long[] sortedMemory() {
        long[] from = buffer;
        long[] to = new long[used];
        int[] offsets = new int[1 << DIGIT_BITS];
        for (int column = keyLongs - 1; column >= 0; column--) {
            long remainingBits = column == longs - 1 && lastColumnSorted ? 0 : differing(from, column);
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
    private long differing(long[] records, int column) {
        long differing = 0;
        for (int i = column; i < used; i += longs) {
            differing |= records[i] ^ records[column];
        }
        return differing;
    }

    /** A stable counting sort by one digit. */
    private void distribute(long[] from, long[] to, int column, int shift, int[] offsets) {
        Arrays.fill(offsets, 0);
        for (int i = column; i < used; i += longs) {
            offsets[digit(from[i], shift)] += longs;
        }
        int next = 0;
        for (int digit = 0; digit < offsets.length; digit++) {
            int size = offsets[digit];
            offsets[digit] = next;
            next += size;
        }
        for (int i = 0; i < used; i += longs) {
            int digit = digit(from[i + column], shift);
            int target = offsets[digit];
            offsets[digit] = target + longs;
            for (int j = 0; j < longs; j++) {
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
        final long[] head = new long[longs];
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
            super(capacity / longs);
            this.in = in;
        }

        @Override
        void read() throws IOException {
            for (int i = 0; i < longs; i++) {
                head[i] = in.next();
            }
        }
    }

    private final class MemoryRun extends Run {
        private final long[] sorted;
        private int at;

        MemoryRun() {
            super(used / longs);
            sorted = sortedMemory();
        }

        @Override
        void read() {
            System.arraycopy(sorted, at, head, 0, longs);
            at += longs;
        }
    }
}
