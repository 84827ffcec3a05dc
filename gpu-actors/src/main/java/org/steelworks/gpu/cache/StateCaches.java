package org.steelworks.gpu.cache;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The general block's store on a CPU, and on a GPU for the runs of earlier releases. A sequence has its own two state
 * tensors for each layer, which each pass replaces and never modifies, so a copy shares their memory. Device thread
 * only.
 */
public final class StateCaches extends BlockStore {
    private final Map<KvCache, List<DeviceTensor>> states = new HashMap<>();

    public StateCaches(KernelLibrary library, ModelSpec spec, CachedSpans spans) {
        super(library, spec, spans);
    }

    @Override
    void create(KvCache cache) {
        states.put(cache, collect(layer -> emptyState()));
    }

    @Override
    public boolean reusesFreedPositions() {
        return false;
    }

    @Override
    List<DeviceTensor> freeze(KvCache cache, int layer) {
        return share(ofLayer(statesOf(cache), layer), 0);
    }

    @Override
    void restore(KvCache from, KvCache to, int end, Optional<List<DeviceTensor>> snapshot) {
        List<DeviceTensor> current = statesOf(from);
        List<DeviceTensor> forgetting = snapshot.orElse(current);
        replace(
                statesOf(to),
                collect(layer -> forgets(layer)
                        ? share(ofLayer(forgetting, layer), 0)
                        : share(ofLayer(current, layer), spec.readsKeys(layer) ? 0 : end)));
    }

    @Override
    void cut(KvCache cache, int end) {
        restore(cache, cache, end, snapshotAt(cache, end));
    }

    @Override
    public Arguments arguments(List<KvCache> caches, int rows, int tokens, TensorScope scope) {
        requireUninterrupted(caches);
        return new Arguments(
                spans(caches.size(), rows, tokens, scope),
                layer -> caches.stream()
                        .flatMap(cache -> ofLayer(statesOf(cache), layer).stream())
                        .toList(),
                (layer, next) -> {
                    for (int row = 0; row < caches.size(); row++) {
                        replace(ofLayer(statesOf(caches.get(row)), layer), ofLayer(next, row));
                        interrupt(caches.get(row));
                    }
                },
                false);
    }

    @Override
    void destroy(KvCache cache) {
        close(statesOf(cache));
        states.remove(cache);
    }

    private List<DeviceTensor> statesOf(KvCache cache) {
        return Objects.requireNonNull(states.get(cache), "the cache is closed");
    }
}
