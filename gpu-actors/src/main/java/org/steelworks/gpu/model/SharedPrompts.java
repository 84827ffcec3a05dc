package org.steelworks.gpu.model;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Packs groups of sequences into one row without padding, so that each group's common prefix is computed once. A group
 * is the answers to one prompt, or the examples of an SFT micro-batch. It is laid out as its prefix followed by the
 * rest of each sequence. Pure.
 *
 * <p>The prefix ends at the first position that differs between the sequences or has a target. The rest of a sequence
 * continues the prefix's positions, attends to the prefix and to itself, and ends at its last target.
 *
 * @param sourceIndices the micro-batch index of each token in the row
 * @param segments the attention segments, as in {@link RowLayout#segments}
 */
record SharedPrompts(int[] sourceIndices, long[] segments) {
    /**
     * Sharing adds an attention call over all tokens, so SFT shares a prefix only if it saves one in this many tokens.
     * The value affects the bits of stored runs.
     */
    private static final int MAX_TOKENS_PER_SAVED_TOKEN = 32;

    /** A range of micro-batch indices. */
    private record Sequence(int start, int length) {}

    /** Lays out DPO pairs or GRPO groups, which have one sequence per row. */
    static SharedPrompts of(MicroBatch batch) {
        Builder builder = new Builder();
        for (int firstRow = 0; firstRow < batch.batch(); firstRow += batch.groupSize()) {
            List<Sequence> group = IntStream.range(firstRow, firstRow + batch.groupSize())
                    .mapToObj(row -> upToLastTarget(batch, row * batch.length(), batch.length()))
                    .toList();
            builder.addGroup(group, sharedPrefixLength(batch, group));
        }
        return builder.build();
    }

    /** Lays out the examples of all rows, packed or not, as one group. The batch must have a target. */
    static SharedPrompts ofExamples(MicroBatch batch) {
        List<Sequence> examples = new ArrayList<>();
        for (int i = 0; i < batch.batch(); i++) {
            RowLayout.Row row = batch.layout().rows().get(i);
            for (int k = 0; k < row.starts().length; k++) {
                int start = row.starts()[k];
                examples.add(upToLastTarget(batch, i * batch.length() + start, row.exampleEnd(k) - start));
            }
        }
        examples.removeIf(example -> example.length <= 0);
        int prefixLength = sharedPrefixLength(batch, examples);
        long saved = (examples.size() - 1L) * prefixLength;
        long tokens = examples.stream().mapToLong(Sequence::length).sum();
        Builder builder = new Builder();
        builder.addGroup(examples, saved * MAX_TOKENS_PER_SAVED_TOKEN >= tokens ? prefixLength : 0);
        return builder.build();
    }

    /** Returns the length of a group's shared prefix, in which all sequences have the same tokens and no targets. */
    private static int sharedPrefixLength(MicroBatch batch, List<Sequence> group) {
        for (int i = 0; i < batch.length(); i++) {
            for (Sequence sequence : group) {
                int index = sequence.start + i;
                if (batch.target(index) != MicroBatch.IGNORE_INDEX
                        || batch.id(index) != batch.id(group.get(0).start + i)) {
                    return i;
                }
            }
        }
        return 0;
    }

    private static Sequence upToLastTarget(MicroBatch batch, int start, int fullLength) {
        int length = fullLength;
        while (length > 0 && batch.target(start + length - 1) == MicroBatch.IGNORE_INDEX) {
            length--;
        }
        return new Sequence(start, length);
    }

    /** Whether the row is a single sequence, which needs no segmented attention. */
    boolean isOneSequence() {
        return segments.length == RowLayout.SEGMENT_VALUES;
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
        int[] positionIds = batch.layout().positionIds();
        return Arrays.stream(sourceIndices).map(index -> positionIds[index]).toArray();
    }

    private static final class Builder {
        private final IntStream.Builder sourceIndices = IntStream.builder();
        private final LongStream.Builder segments = LongStream.builder();
        private int end;

        void addGroup(List<Sequence> group, int prefixLength) {
            int prefixStart = end;
            append(group.get(0).start, prefixLength);
            int prefixEnd = end;
            for (Sequence sequence : group) {
                append(sequence.start + prefixLength, sequence.length - prefixLength);
            }
            if (prefixStart < prefixEnd && prefixEnd < end) {
                segments.add(0).add(prefixEnd).add(end).add(prefixStart).add(prefixEnd);
            }
        }

        /** Appends tokens that attend causally to each other. */
        private void append(int sourceIndex, int count) {
            if (count > 0) {
                IntStream.range(sourceIndex, sourceIndex + count).forEach(sourceIndices);
                segments.add(0).add(end).add(end + count).add(end).add(end + count);
                end += count;
            }
        }

        SharedPrompts build() {
            return new SharedPrompts(
                    sourceIndices.build().toArray(), segments.build().toArray());
        }
    }
}
