package org.steelworks.gpu.model;

import java.util.Arrays;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Packs groups of answers into one row without padding, so that each prompt is computed once. A group is laid out as
 * its prompt followed by its answers. Pure.
 *
 * <p>An answer continues the prompt's positions and attends to the prompt and to itself. It starts with the prompt's
 * last token, whose target differs between answers, and ends at its last target.
 *
 * @param origins the micro-batch index of each token in the row
 * @param segments the attention segments, as in {@link RowLayout#segments}
 */
record SharedPrompts(int[] origins, long[] segments) {

    static SharedPrompts of(MicroBatch rows) {
        IntStream.Builder origins = IntStream.builder();
        LongStream.Builder segments = LongStream.builder();
        int end = 0;
        for (int first = 0; first < rows.batch(); first += rows.group()) {
            int shared = sharedLength(rows, first);
            int promptStart = end;
            end = append(first * rows.length(), shared, end, origins, segments);
            int answersStart = end;
            for (int row = first; row < first + rows.group(); row++) {
                end = append(row * rows.length() + shared, neededLength(rows, row) - shared, end, origins, segments);
            }
            if (promptStart < answersStart && answersStart < end) {
                segments.add(0).add(answersStart).add(end).add(promptStart).add(answersStart);
            }
        }
        return new SharedPrompts(origins.build().toArray(), segments.build().toArray());
    }

    /** Appends tokens that attend causally to each other, and returns the new end of the row. */
    private static int append(int origin, int count, int end, IntStream.Builder origins, LongStream.Builder segments) {
        if (count <= 0) {
            return end;
        }
        IntStream.range(origin, origin + count).forEach(origins);
        segments.add(0).add(end).add(end + count).add(end).add(end + count);
        return end + count;
    }

    /** Returns the length of a group's shared prefix, in which all rows have the same tokens and no targets. */
    private static int sharedLength(MicroBatch rows, int first) {
        for (int i = 0; i < rows.length(); i++) {
            for (int row = first; row < first + rows.group(); row++) {
                int index = row * rows.length() + i;
                if (rows.target(index) != MicroBatch.IGNORE_INDEX
                        || rows.id(index) != rows.id(first * rows.length() + i)) {
                    return i;
                }
            }
        }
        return 0;
    }

    /** Returns a row's length up to and including its last target. */
    private static int neededLength(MicroBatch rows, int row) {
        int length = rows.length();
        while (length > 0 && rows.target(row * rows.length() + length - 1) == MicroBatch.IGNORE_INDEX) {
            length--;
        }
        return length;
    }

    /** Builds the packed single-row batch. */
    MicroBatch row(MicroBatch rows) {
        return MicroBatch.of(
                Arrays.stream(origins).mapToLong(rows::id).toArray(),
                Arrays.stream(origins).mapToLong(rows::target).toArray(),
                1);
    }

    /** The rotary position of each token. */
    int[] positions(MicroBatch rows) {
        return Arrays.stream(origins).map(origin -> origin % rows.length()).toArray();
    }
}
