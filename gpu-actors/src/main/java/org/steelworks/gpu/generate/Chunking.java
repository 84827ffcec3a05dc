package org.steelworks.gpu.generate;

import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.tensor.Placement;

/**
 * The chunk sizes of prefill with libtorch. Prompts can share only whole chunks.
 *
 * @param largeChunk the chunk size while at least this many tokens remain
 * @param smallChunk the chunk size for the remainder
 */
record Chunking(int largeChunk, int smallChunk) {
    /**
     * Uses a single chunk size on a GPU, because the kernel launch overhead of a forward pass does not depend on the
     * token count. So does a model that needs snapshots, whose prompts must agree on all boundaries to share one.
     */
    static Chunking of(SteelDecoder decoder) {
        int large = decoder.decoding().prefillChunk();
        return new Chunking(large, decoder.placement() == Placement.CUDA || decoder.needsSnapshots() ? large : 64);
    }

    /** The end of the chunk that begins at {@code from}, in a prompt of {@code length} tokens. */
    int end(int from, int length) {
        return Math.min(
                length, from + (from % largeChunk == 0 && from + largeChunk <= length ? largeChunk : smallChunk));
    }
}
