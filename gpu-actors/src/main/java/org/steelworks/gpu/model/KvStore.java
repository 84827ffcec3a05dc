package org.steelworks.gpu.model;

import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/** Allocates and owns the device memory of a decoder's {@link KvCache}s. Device thread only. */
interface KvStore {
    /**
     * The KV cache inputs of the {@code layer_cached} kernel.
     *
     * @param pastPositions describes the positions already cached for each sequence
     * @param caches maps a layer index to its key and value tensors
     */
    record Arguments(DeviceTensor pastPositions, IntFunction<List<DeviceTensor>> caches) {}

    KvCache open(int capacity);

    /** Reserves memory for further caches with the given total number of positions. */
    default void reserve(long positions) {}

    /** Whether memory for positions released by one cache can be reused by other caches. */
    boolean reusesFreedPositions();

    /** Copies the keys and values at positions {@code [first, end)}. */
    void copy(KvCache from, KvCache to, int first, int end);

    /**
     * Builds the kernel arguments for a pass that adds {@code tokens} positions to each cache.
     *
     * @param rows the batch size. Rows without a cache are idle.
     * @param scope owns the created tensors
     */
    Arguments arguments(List<KvCache> caches, int rows, int tokens, TensorScope scope);

    /** Frees a cache's memory. Does nothing if the cache is already closed. */
    void free(KvCache cache);
}
