package org.steelworks.gpu.model;

import java.util.List;
import java.util.function.IntFunction;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/** The memory of a decoder's {@link KvCache}s. Device thread only. */
interface KvStore {
    /** The arguments {@code pasts} and, by layer, {@code caches} of the kernel {@code layer_cached}. */
    record Arguments(DeviceTensor pasts, IntFunction<List<DeviceTensor>> caches) {}

    KvCache open(int capacity);

    /** Reserves memory for further caches with the given total number of positions. */
    default void reserve(long positions) {}

    /** Whether the positions that a cache gives up can serve other caches. */
    boolean reclaims();

    /** Copies the positions {@code [first, end)}. */
    void copy(KvCache from, KvCache to, int first, int end);

    /**
     * Builds the kernel arguments for a pass that adds {@code tokens} positions to each cache.
     *
     * @param rows the batch size. Rows without a cache are idle.
     * @param scope owns the created tensors
     */
    Arguments arguments(List<KvCache> caches, int rows, int tokens, TensorScope scope);

    /** Does nothing for a cache that is closed already. */
    void free(KvCache cache);
}
