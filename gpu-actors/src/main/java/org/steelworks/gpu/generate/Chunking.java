package org.steelworks.gpu.generate;

import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.tensor.Placement;

/**
 * How libtorch cuts a prompt into passes. Prompts share whole chunks only.
 *
 * @param wide tokens of a chunk, as long as the prompt has so many left
 * @param narrow tokens of the chunks after those
 */
record Chunking(int wide, int narrow) {
    /** On a GPU, a pass costs the same kernel launches for any number of tokens. */
    static Chunking of(Placement placement) {
        return placement == Placement.CUDA
                ? new Chunking(DecodingPlan.GPU_CHUNK, DecodingPlan.GPU_CHUNK)
                : new Chunking(128, 64);
    }

    /** The end of the chunk that begins at {@code from}, in a prompt of {@code length} tokens. */
    int end(int from, int length) {
        return Math.min(length, from + (from % wide == 0 && from + wide <= length ? wide : narrow));
    }
}
