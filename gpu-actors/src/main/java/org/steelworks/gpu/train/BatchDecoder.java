package org.steelworks.gpu.train;

import java.util.List;
import java.util.function.ObjIntConsumer;

/**
 * The model's passes for a {@link RolloutBatch}. Device thread only.
 *
 * @param <C> a sequence's cache
 */
interface BatchDecoder<C> {
    /** Prepares for a batch with so many sequences, and so many positions in all their caches. */
    void reserve(int sequences, long positions);

    C open(int capacity);

    /** Prefills a prompt once for several empty caches, and passes the same logits to each of them. */
    void prefillShared(List<C> caches, int[] prompt, ObjIntConsumer<float[]> sample);

    /** Appends several tokens to each cache, and passes on its next logits with its index, on any thread. */
    void append(List<C> caches, List<int[]> ids, ObjIntConsumer<float[]> sample);

    /** Like {@link #append}, for one token each. */
    void decode(List<C> caches, int[] ids, ObjIntConsumer<float[]> sample);

    void close(C cache);
}
