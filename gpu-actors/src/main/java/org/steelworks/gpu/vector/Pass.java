package org.steelworks.gpu.vector;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * The token rows of one forward pass.
 *
 * @param ids the token of each row
 * @param tokenIndices for each row, the index of its token among all new tokens, in ascending order
 * @param sequences one span for each sequence
 * @param queryBlocks the same rows in spans of at most {@link PagedAttention#QUERY_BLOCK_SIZE} tokens
 */
@SuppressWarnings("ArrayRecordComponent")
record Pass(int[] ids, int[] tokenIndices, List<Span> sequences, List<Span> queryBlocks) {
    /** Consecutive token rows of one sequence, with the row and the position of the first. */
    record Span(PagedCache cache, int row, int position, int tokens) {}

    /** Has a row for each new token. */
    static Pass of(List<VectorModel.SequenceChunk> parts) {
        return of(parts, part -> 0);
    }

    /** Has only the rows whose logits are needed. */
    static Pass ofLogitRows(List<VectorModel.SequenceChunk> parts) {
        return of(parts, part -> Math.max(0, Math.min(part.firstLogits(), part.ids().length)));
    }

    private static Pass of(List<VectorModel.SequenceChunk> parts, ToIntFunction<VectorModel.SequenceChunk> omitted) {
        int rows = parts.stream()
                .mapToInt(part -> part.ids().length - omitted.applyAsInt(part))
                .sum();
        Pass pass = new Pass(new int[rows], new int[rows], new ArrayList<>(), new ArrayList<>());
        int row = 0;
        int earlierTokens = 0;
        for (VectorModel.SequenceChunk part : parts) {
            PagedCache cache = part.cache();
            int first = omitted.applyAsInt(part);
            int position = cache.length() + first;
            int tokens = part.ids().length - first;
            pass.sequences.add(new Span(cache, row, position, tokens));
            for (int i = 0; i < tokens; i += PagedAttention.QUERY_BLOCK_SIZE) {
                int count = Math.min(PagedAttention.QUERY_BLOCK_SIZE, tokens - i);
                pass.queryBlocks.add(new Span(cache, row + i, position + i, count));
            }
            for (int i = first; i < part.ids().length; i++, row++) {
                pass.ids[row] = part.ids()[i];
                pass.tokenIndices[row] = earlierTokens + i;
            }
            earlierTokens += part.ids().length;
        }
        return pass;
    }

    int rows() {
        return ids.length;
    }
}
