package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The example boundaries and padding of a micro-batch's rows. Each example starts at position 0 and attends only to
 * itself. Padding follows the last example.
 *
 * @param length the length of every row
 * @param rows the layout of each row
 */
public record RowLayout(int length, List<Row> rows) {
    /**
     * The layout of one row.
     *
     * @param starts the start offsets of its examples, beginning with 0
     * @param end the offset at which padding starts
     */
    public record Row(int[] starts, int end) {
        int exampleEnd(int example) {
            return example + 1 < starts.length ? starts[example + 1] : end;
        }
    }

    /** The number of values that describe one of the {@link #segments}. */
    static final int SEGMENT_VALUES = 5;

    private static final int[] SINGLE_EXAMPLE = {0};

    /** Creates a layout without packing or padding. */
    static RowLayout unpadded(int rows, int length) {
        return padded(length, filled(rows, length));
    }

    private static int[] filled(int rows, int length) {
        int[] ends = new int[rows];
        Arrays.fill(ends, length);
        return ends;
    }

    /** Creates a layout with one right-padded sequence per row. */
    static RowLayout padded(int length, int... ends) {
        return new RowLayout(
                length,
                Arrays.stream(ends)
                        .mapToObj(end -> new Row(SINGLE_EXAMPLE, end))
                        .toList());
    }

    /** Whether a row has more than one example. */
    boolean isPacked() {
        return rows.stream().anyMatch(row -> row.starts.length > 1);
    }

    /** Whether a row has padding. */
    boolean padded() {
        return rows.stream().anyMatch(row -> row.end < length);
    }

    /** Returns the row-major position ids. They restart with each example and continue through the padding. */
    int[] positionIds() {
        int[] positionIds = new int[rows.size() * length];
        int index = 0;
        for (Row row : rows) {
            int nextExample = 0;
            for (int i = 0; i < length; i++) {
                nextExample += nextExample < row.starts.length && row.starts[nextExample] == i ? 1 : 0;
                positionIds[index++] = i - row.starts[nextExample - 1];
            }
        }
        return positionIds;
    }

    /**
     * Returns the attention segments for the kernels. Each has five values: row, first query, end of queries, first
     * key, end of keys.
     *
     * @param includePadding whether outputs at padding positions affect the result. If so, padding attends to the last
     *     example but not to itself.
     */
    long[] segments(boolean includePadding) {
        List<long[]> segments = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            for (int k = 0; k < row.starts.length; k++) {
                int first = row.starts[k];
                int end = row.exampleEnd(k);
                if (first < end) {
                    segments.add(new long[] {i, first, end, first, end});
                }
            }
            int last = row.starts[row.starts.length - 1];
            if (includePadding && last < row.end && row.end < length) {
                segments.add(new long[] {i, row.end, length, last, row.end});
            }
        }
        return segments.stream().flatMapToLong(Arrays::stream).toArray();
    }
}
