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
 * @param sourceIndices the micro-batch index of each token in the row
 * @param segments the attention segments, as in {@link RowLayout#segments}
 */
record SharedPrompts(int[] sourceIndices, long[] segments) {

    static SharedPrompts of(MicroBatch batch) {
        IntStream.Builder sourceIndices = IntStream.builder();
        LongStream.Builder segments = LongStream.builder();
        int end = 0;
        for (int firstRow = 0; firstRow < batch.batch(); firstRow += batch.groupSize()) {
            int prefixLength = sharedPrefixLength(batch, firstRow);
            int promptStart = end;
            end = append(firstRow * batch.length(), prefixLength, end, sourceIndices, segments);
            int answersStart = end;
            for (int row = firstRow; row < firstRow + batch.groupSize(); row++) {
                end = append(
                        row * batch.length() + prefixLength,
                        neededLength(batch, row) - prefixLength,
                        end,
                        sourceIndices,
                        segments);
            }
            if (promptStart < answersStart && answersStart < end) {
                segments.add(0).add(answersStart).add(end).add(promptStart).add(answersStart);
            }
        }
        return new SharedPrompts(
                sourceIndices.build().toArray(), segments.build().toArray());
    }

    /** Appends tokens that attend causally to each other, and returns the new end of the row. */
    private static int append(
            int sourceIndex, int count, int end, IntStream.Builder sourceIndices, LongStream.Builder segments) {
        if (count <= 0) {
            return end;
        }
        IntStream.range(sourceIndex, sourceIndex + count).forEach(sourceIndices);
        segments.add(0).add(end).add(end + count).add(end).add(end + count);
        return end + count;
    }

    /** Returns the length of a group's shared prefix, in which all rows have the same tokens and no targets. */
    private static int sharedPrefixLength(MicroBatch batch, int firstRow) {
        for (int i = 0; i < batch.length(); i++) {
            for (int row = firstRow; row < firstRow + batch.groupSize(); row++) {
                int index = row * batch.length() + i;
                if (batch.target(index) != MicroBatch.IGNORE_INDEX
                        || batch.id(index) != batch.id(firstRow * batch.length() + i)) {
                    return i;
                }
            }
        }
        return 0;
    }

    /** Returns a row's length up to and including its last target. */
    private static int neededLength(MicroBatch batch, int row) {
        int length = batch.length();
        while (length > 0 && batch.target(row * batch.length() + length - 1) == MicroBatch.IGNORE_INDEX) {
            length--;
        }
        return length;
    }

    /** Builds the packed single-row batch. */
    MicroBatch row(MicroBatch batch) {
        return MicroBatch.of(
                Arrays.stream(sourceIndices).mapToLong(batch::id).toArray(),
                Arrays.stream(sourceIndices).mapToLong(batch::target).toArray(),
                1);
    }

    /** The rotary position of each token. */
    int[] positionIds(MicroBatch batch) {
        return Arrays.stream(sourceIndices)
                .map(sourceIndex -> sourceIndex % batch.length())
                .toArray();
    }
}
