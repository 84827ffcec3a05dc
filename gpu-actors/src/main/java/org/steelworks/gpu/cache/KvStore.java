package org.steelworks.gpu.cache;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/** Allocates and owns the device memory of a decoder's {@link KvCache}s. Device thread only. */
public interface KvStore {
    /**
     * The cache inputs of the kernels {@code layer_cached}, {@code block_forward} and {@code block_step}.
     *
     * @param pastPositions describes the positions already cached for each sequence
     * @param caches maps a layer index to its key and value tensors, or its states
     * @param replace takes a layer's index and its new states, which the store then owns
     * @param stacked whether they are for {@code block_step}, which takes the states of all rows together
     */
    record Arguments(
            DeviceTensor pastPositions,
            IntFunction<List<DeviceTensor>> caches,
            BiConsumer<Integer, List<DeviceTensor>> replace,
            boolean stacked) {
        /** For kernels that write into the given tensors. */
        public Arguments(DeviceTensor pastPositions, IntFunction<List<DeviceTensor>> caches) {
            this(
                    pastPositions,
                    caches,
                    (layer, states) -> {
                        throw new IllegalStateException("this store has no replaceable states");
                    },
                    false);
        }
    }

    KvCache open(int capacity);

    /** Reserves memory for so many further caches, with the given total number of positions. */
    default void reserve(int sequences, long positions) {}

    /** Whether memory for positions released by one cache can be reused by other caches. */
    boolean reusesFreedPositions();

    /** Whether a cache can return to an earlier position only if it has a snapshot there. */
    default boolean needsSnapshots() {
        return false;
    }

    /** See {@link KvCache#snapshot}. */
    default void snapshot(KvCache cache) {}

    /** See {@link KvCache#snapshots}. */
    default int snapshots(KvCache cache) {
        return 0;
    }

    /** See {@link KvCache#reusableLength}. {@code end} is at most the cache's length. */
    default int reusableLength(KvCache cache, int end) {
        return end;
    }

    /** Called before a cache's length becomes {@code end}, which is no more than its length. */
    default void truncate(KvCache cache, int end) {}

    /** Called when all layers have added the positions before {@code end}. */
    default void commit(KvCache cache, int end) {}

    /** Copies the keys and values at positions {@code [first, end)}. */
    void copy(KvCache from, KvCache to, int first, int end);

    /**
     * Builds the kernel arguments for a pass that adds {@code tokens} positions to each cache.
     *
     * @param rows the batch size. Rows without a cache are idle.
     * @param scope owns the created tensors
     */
    Arguments arguments(List<KvCache> caches, int rows, int tokens, TensorScope scope);

    /** Like {@link #arguments}, for a decoding step. */
    default Arguments stepArguments(List<KvCache> caches, int rows, TensorScope scope) {
        return arguments(caches, rows, 1, scope);
    }

    /** Frees a cache's memory. Does nothing if the cache is already closed. */
    void free(KvCache cache);
}
