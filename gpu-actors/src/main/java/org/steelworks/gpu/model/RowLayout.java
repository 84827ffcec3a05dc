package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Where the rows of a micro-batch have examples and padding. An example has positions from 0 and sees itself alone; padding is
 * behind the last one.
 *
 * @param length of all rows
 * @param rows one after another
 */
public record RowLayout(int length, List<Row> rows) {
    /**
     * One row.
     *
     * @param firsts where its examples begin, the first at 0
     * @param end where its padding begins
     */
    public record Row(int[] firsts, int end) {}

    private static final int[] ALONE = {0};

    /** Rows of plain text. */
    static RowLayout whole(int rows, int length) {
        return padded(length, filled(rows, length));
    }

    private static int[] filled(int rows, int length) {
        int[] ends = new int[rows];
        Arrays.fill(ends, length);
        return ends;
    }

    /** One text in each row, and padding behind it. */
    static RowLayout padded(int length, int... ends) {
        return new RowLayout(
                length, Arrays.stream(ends).mapToObj(end -> new Row(ALONE, end)).toList());
    }

    /** Whether a row has more than one example. */
    boolean packed() {
        return rows.stream().anyMatch(row -> row.firsts.length > 1);
    }

    /** Whether a row has padding. */
    boolean padded() {
        return rows.stream().anyMatch(row -> row.end < length);
    }

    /** The place of each token in its example, row after row; those of padding go on. */
    int[] positions() {
        int[] positions = new int[rows.size() * length];
        int at = 0;
        for (Row row : rows) {
            int next = 0;
            for (int i = 0; i < length; i++) {
                next += next < row.firsts.length && row.firsts[next] == i ? 1 : 0;
                positions[at++] = i - row.firsts[next - 1];
            }
        }
        return positions;
    }

    /**
     * The stretches that attend by themselves, as the kernels want them: row, first query, end of queries, first key, end of keys.
     *
     * @param paddingCounts whether something depends on what padding sees: the tokens before it, but no padding
     */
    long[] parts(boolean paddingCounts) {
        List<long[]> parts = new ArrayList<>();
        for (int i = 0; i < rows.size(); i++) {
            Row row = rows.get(i);
            for (int k = 0; k < row.firsts.length; k++) {
                int first = row.firsts[k];
                int end = k + 1 < row.firsts.length ? row.firsts[k + 1] : row.end;
                if (first < end) {
                    parts.add(new long[] {i, first, end, first, end});
                }
            }
            int last = row.firsts[row.firsts.length - 1];
            if (paddingCounts && last < row.end && row.end < length) {
                parts.add(new long[] {i, row.end, length, last, row.end});
            }
        }
        return parts.stream().flatMapToLong(Arrays::stream).toArray();
    }
}
