package org.steelworks.gpu.model;

import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.tensor.DeviceMemory;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/** Keys and values of one sequence in all layers, [1, kv heads, capacity, head size] each. Device thread only. */
public final class KvCache implements AutoCloseable {
    private final TensorScope scope = new TensorScope();
    private final DeviceTensor[] keys;
    private final DeviceTensor[] values;
    private final int capacity;
    private int length;

    KvCache(DeviceMemory memory, ModelSpec spec, int capacity) {
        this.capacity = capacity;
        this.keys = new DeviceTensor[spec.layers()];
        this.values = new DeviceTensor[spec.layers()];
        for (int layer = 0; layer < spec.layers(); layer++) {
            keys[layer] = scope.own(memory.unset(
                    1, spec.attention().kvHeads(), capacity, spec.attention().headSize()));
            values[layer] = scope.own(memory.unset(
                    1, spec.attention().kvHeads(), capacity, spec.attention().headSize()));
        }
    }

    /** Bytes of a cache for so many positions. */
    public static long bytes(ModelSpec spec, int capacity) {
        return 2L
                * spec.layers()
                * spec.attention().kvHeads()
                * capacity
                * spec.attention().headSize()
                * Float.BYTES;
    }

    /** Positions that it has room for. */
    public int capacity() {
        return capacity;
    }

    /** Positions read. */
    public int length() {
        return length;
    }

    void grow(int positions) {
        length += positions;
    }

    /** A layer's keys of each sequence, then its values of each. */
    static List<DeviceTensor> tensors(List<KvCache> caches, int layer) {
        return Stream.concat(
                        caches.stream().map(cache -> cache.keys(layer)),
                        caches.stream().map(cache -> cache.values(layer)))
                .toList();
    }

    DeviceTensor keys(int layer) {
        return keys[layer];
    }

    DeviceTensor values(int layer) {
        return values[layer];
    }

    @Override
    public void close() {
        scope.close();
    }
}
