package org.steelworks.gpu.cache;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * An unpooled KV store. Each sequence has its own fp32 key and value tensors per layer, of shape [1, kv heads,
 * capacity, head size]. Device thread only.
 */
public final class SeparateCaches implements KvStore {
    private final KernelLibrary library;
    private final ModelSpec spec;
    /** Each cache's tensors: the first layer's keys and values, then the second layer's, and so on. */
    private final Map<KvCache, List<DeviceTensor>> tensors = new HashMap<>();

    public SeparateCaches(KernelLibrary library, ModelSpec spec) {
        this.library = library;
        this.spec = spec;
    }

    @Override
    public KvCache open(int capacity) {
        long[] shape = {
            1, spec.attention().kvHeads(), capacity, spec.attention().headSize()
        };
        List<DeviceTensor> cacheTensors = new ArrayList<>();
        try {
            while (cacheTensors.size() < 2 * spec.layers()) {
                cacheTensors.add(library.memory().empty(shape));
            }
        } catch (RuntimeException e) {
            cacheTensors.forEach(DeviceTensor::close);
            throw e;
        }
        KvCache cache = new KvCache(this, capacity);
        tensors.put(cache, cacheTensors);
        return cache;
    }

    @Override
    public boolean reusesFreedPositions() {
        return false;
    }

    @Override
    public void copy(KvCache from, KvCache to, int first, int end) {
        List<DeviceTensor> sourceAndTarget = new ArrayList<>(tensorsOf(from));
        sourceAndTarget.addAll(tensorsOf(to));
        try (DeviceTensor range = library.memory().integers(first, end)) {
            library.kernel("copy_positions")
                    .callWithList(sourceAndTarget, range)
                    .close();
        }
    }

    @Override
    public Arguments arguments(List<KvCache> caches, int rows, int tokens, TensorScope scope) {
        long[] pastLengths = caches.stream().mapToLong(KvCache::length).toArray();
        return new Arguments(scope.own(library.memory().integers(pastLengths)), layer -> layerTensors(caches, layer));
    }

    private List<DeviceTensor> tensorsOf(KvCache cache) {
        return Objects.requireNonNull(tensors.get(cache), "the cache is closed");
    }

    private List<DeviceTensor> layerTensors(List<KvCache> caches, int layer) {
        return Stream.of(2 * layer, 2 * layer + 1)
                .flatMap(index -> caches.stream().map(cache -> tensorsOf(cache).get(index)))
                .toList();
    }

    @Override
    public void free(KvCache cache) {
        List<DeviceTensor> cacheTensors = tensors.remove(cache);
        if (cacheTensors != null) {
            cacheTensors.forEach(DeviceTensor::close);
        }
    }
}
