package org.steelworks.gpu.vector;

import java.util.Arrays;
import org.steelworks.core.spec.AttentionSpec;

/**
 * Causal attention for up to {@link #QUERY_BLOCK_SIZE} consecutive query tokens over a {@link PagedCache}. It holds scratch
 * buffers, so each thread needs its own instance.
 */
final class PagedAttention {
    /** The number of query tokens processed together. */
    static final int QUERY_BLOCK_SIZE = 4;

    private final int headSize;
    private final int queryHeadsPerKvHead;
    private final int paddedHeadSize;
    private final float scale;
    private final float[] queries;
    private final float[] softmaxSums;
    private final float[] outputs;
    private float[] scores = {};

    PagedAttention(AttentionSpec spec, float scale) {
        this.headSize = spec.headSize();
        this.queryHeadsPerKvHead = spec.heads() / spec.kvHeads();
        this.paddedHeadSize = PackedMatrix.padded(headSize);
        this.scale = scale;
        this.queries = new float[QUERY_BLOCK_SIZE * queryHeadsPerKvHead * headSize];
        this.softmaxSums = new float[QUERY_BLOCK_SIZE * queryHeadsPerKvHead];
        this.outputs = new float[QUERY_BLOCK_SIZE * queryHeadsPerKvHead * paddedHeadSize];
    }

    /**
     * Replaces the queries of one KV head's group with their attention outputs. The cache must already hold the keys and
     * values of all the span's tokens.
     *
     * @param layer the layer that has the keys and values
     * @param window the number of positions that a query sees, or 0 for all. Pages before the window are not read
     */
    void attend(Pass.Span span, int layer, int window, int kvHead, Activations queryRows) {
        Kernels kernels = KernelChoice.current(WeightFormat.FP32);
        PagedCache cache = span.cache();
        float[] heads = queryRows.values;
        int stride = queryRows.stride;
        int tokens = span.tokens();
        int rows = tokens * queryHeadsPerKvHead;
        int first = queryRows.offset(span.row()) + kvHead * queryHeadsPerKvHead * headSize;
        // The scores start with a page, so the order of their sums does not depend on the span.
        int firstPage = PagedCache.firstVisible(window, span.position()) / PagedCache.PAGE_SIZE;
        int start = firstPage * PagedCache.PAGE_SIZE;
        int length = span.position() + tokens - start;
        int width = PackedMatrix.padded(length);
        if (scores.length < rows * width) {
            scores = new float[2 * rows * width];
        }
        for (int token = 0; token < tokens; token++) {
            System.arraycopy(
                    heads,
                    first + token * stride,
                    queries,
                    token * queryHeadsPerKvHead * headSize,
                    queryHeadsPerKvHead * headSize);
        }
        Arrays.fill(scores, 0, rows * width, 0);
        int keyOffset = PagedCache.keyOffset(headSize, kvHead);
        for (int from = 0; from < length; from += PagedCache.PAGE_SIZE) {
            int[] page = cache.page(firstPage + from / PagedCache.PAGE_SIZE, layer);
            kernels.multiply(page, keyOffset, headSize, queries, 0, headSize, rows, scores, from, width);
        }
        for (int row = 0; row < rows; row++) {
            // Masked positions get a weight of exactly 0, so they do not affect the output.
            int position = span.position() + row / queryHeadsPerKvHead;
            int visible = PagedCache.firstVisible(window, position);
            Arrays.fill(scores, row * width, row * width + visible - start, Float.NEGATIVE_INFINITY);
            Arrays.fill(scores, row * width + position + 1 - start, (row + 1) * width, Float.NEGATIVE_INFINITY);
            softmaxSums[row] = exponentiate(kernels, row * width, width);
        }
        Arrays.fill(outputs, 0);
        for (int from = 0; from < length; from += PagedCache.PAGE_SIZE) {
            int[] page = cache.page(firstPage + from / PagedCache.PAGE_SIZE, layer);
            int positions = Math.min(PagedCache.PAGE_SIZE, length - from);
            for (int e = 0; e < headSize; e += Kernels.PANEL) {
                int valueOffset = PagedCache.valueOffset(headSize, kvHead, e / Kernels.PANEL);
                kernels.multiply(page, valueOffset, positions, scores, from, width, rows, outputs, e, paddedHeadSize);
            }
        }
        for (int row = 0; row < rows; row++) {
            int to = first + row / queryHeadsPerKvHead * stride + row % queryHeadsPerKvHead * headSize;
            for (int e = 0; e < headSize; e++) {
                heads[to + e] = outputs[row * paddedHeadSize + e] / softmaxSums[row];
            }
        }
    }

    /** Computes the unnormalized softmax of one row of scores in place, and returns its sum. */
    private float exponentiate(Kernels kernels, int from, int count) {
        float[] row = scores;
        float maxScore = row[from];
        for (int i = from; i < from + count; i++) {
            if (row[i] > maxScore) {
                maxScore = row[i];
            }
        }
        kernels.exp(row, from, count, maxScore, scale, row, from);
        float a = 0;
        float b = 0;
        float c = 0;
        float d = 0;
        for (int i = from; i < from + count; i += 4) {
            a += row[i];
            b += row[i + 1];
            c += row[i + 2];
            d += row[i + 3];
        }
        return (a + b) + (c + d);
    }
}
