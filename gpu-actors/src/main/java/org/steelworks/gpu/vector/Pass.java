package org.steelworks.gpu.vector;

import java.util.ArrayList;
import java.util.List;

/**
 * The token rows of one forward pass.
 *
 * @param sequences one span for each sequence
 * @param queryBlocks the same rows in spans of at most {@link PagedAttention#QUERY_BLOCK_SIZE} tokens
 */
record Pass(int rows, List<Span> sequences, List<Span> queryBlocks) {
    /** Consecutive token rows of one sequence, with the row and the position of the first. */
    record Span(PagedCache cache, int row, int position, int tokens) {}

    static Pass of(List<VectorModel.SequenceChunk> parts) {
        List<Span> sequences = new ArrayList<>();
        List<Span> queryBlocks = new ArrayList<>();
        int row = 0;
        for (VectorModel.SequenceChunk part : parts) {
            PagedCache cache = part.cache();
            int tokens = part.ids().length;
            sequences.add(new Span(cache, row, cache.length(), tokens));
            for (int i = 0; i < tokens; i += PagedAttention.QUERY_BLOCK_SIZE) {
                int count = Math.min(PagedAttention.QUERY_BLOCK_SIZE, tokens - i);
                queryBlocks.add(new Span(cache, row + i, cache.length() + i, count));
            }
            row += tokens;
        }
        return new Pass(row, sequences, queryBlocks);
    }
}
