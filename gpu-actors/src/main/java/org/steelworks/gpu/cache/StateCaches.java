package org.steelworks.gpu.cache;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The store of the general block. A sequence has two state tensors for each layer, which each pass replaces and never
 * modifies, so a copy shares their memory. Only full attention can be cut back to any position. All other layers
 * forget, so they return only to a {@linkplain KvCache#snapshot snapshot}. Device thread only.
 */
public final class StateCaches implements KvStore {
    private static final int TENSORS_PER_LAYER = 2;

    /** Builds the kernels' {@code spans} of a pass whose first rows continue cached sequences. */
    public interface CachedSpans {
        long[] of(int sequences, int rows, int length);
    }

    private static final class Entry {
        final List<DeviceTensor> states = new ArrayList<>();
        /** By position, the states of the layers that forget. Those of full attention are empty tensors. */
        final NavigableMap<Integer, List<DeviceTensor>> snapshots = new TreeMap<>();
        /** Whether a pass has replaced the states of only some layers. */
        boolean interrupted;
    }

    private final KernelLibrary library;
    private final ModelSpec spec;
    private final CachedSpans spans;
    private final Map<KvCache, Entry> entries = new HashMap<>();

    public StateCaches(KernelLibrary library, ModelSpec spec, CachedSpans spans) {
        this.library = library;
        this.spans = spans;
        this.spec = spec;
    }

    @Override
    public KvCache open(int capacity) {
        Entry entry = new Entry();
        entry.states.addAll(collect(index -> library.memory().zeros(0)));
        KvCache cache = new KvCache(this, capacity);
        entries.put(cache, entry);
        return cache;
    }

    @Override
    public boolean reusesFreedPositions() {
        return false;
    }

    @Override
    public boolean needsSnapshots() {
        return IntStream.range(0, spec.layers()).anyMatch(layer -> spec.layerType(layer) != LayerType.FULL_ATTENTION);
    }

    @Override
    public void snapshot(KvCache cache) {
        Entry entry = entryOf(cache);
        if (needsSnapshots() && !entry.snapshots.containsKey(cache.length())) {
            entry.snapshots.put(
                    cache.length(),
                    collect(index -> forgets(index)
                            ? share(entry.states.get(index), 0)
                            : library.memory().zeros(0)));
        }
    }

    @Override
    public int reusableLength(KvCache cache, int end) {
        Entry entry = entryOf(cache);
        if (!needsSnapshots() || (end == cache.length() && !entry.interrupted)) {
            return end;
        }
        Integer snapshot = entry.snapshots.floorKey(end);
        return snapshot == null ? 0 : snapshot;
    }

    @Override
    public int snapshots(KvCache cache) {
        return (int) entryOf(cache).snapshots.keySet().stream()
                .filter(position -> position < cache.length())
                .count();
    }

    @Override
    public void copy(KvCache from, KvCache to, int first, int end) {
        if (first < end) {
            restore(from, entryOf(to), end);
        }
    }

    @Override
    public void truncate(KvCache cache, int end) {
        Entry entry = entryOf(cache);
        restore(cache, entry, end);
        Map<Integer, List<DeviceTensor>> later = entry.snapshots.tailMap(end, false);
        later.values().forEach(StateCaches::close);
        later.clear();
    }

    /** Gives {@code target} the states that the cache had at a position. */
    private void restore(KvCache cache, Entry target, int end) {
        if (reusableLength(cache, end) != end) {
            throw new IllegalArgumentException("a cache of " + cache.length() + " positions has no snapshot at " + end);
        }
        Entry source = entryOf(cache);
        List<DeviceTensor> forgetting = source.snapshots.getOrDefault(end, source.states);
        List<DeviceTensor> states = collect(
                index -> forgets(index) ? share(forgetting.get(index), 0) : share(source.states.get(index), end));
        close(target.states);
        target.states.clear();
        target.states.addAll(states);
        target.interrupted = false;
    }

    @Override
    public Arguments arguments(List<KvCache> caches, int rows, int tokens, TensorScope scope) {
        List<Entry> sequences = caches.stream().map(this::entryOf).toList();
        if (sequences.stream().anyMatch(entry -> entry.interrupted)) {
            throw new IllegalStateException("a cache cannot continue after a pass that was cancelled or failed");
        }
        return new Arguments(
                scope.own(library.memory().integers(spans.of(caches.size(), rows, tokens))),
                layer -> sequences.stream()
                        .flatMap(entry -> ofLayer(entry.states, layer).stream())
                        .toList(),
                (layer, states) -> replace(sequences, layer, states));
    }

    private void replace(List<Entry> sequences, int layer, List<DeviceTensor> states) {
        for (int i = 0; i < sequences.size(); i++) {
            List<DeviceTensor> current = ofLayer(sequences.get(i).states, layer);
            for (int k = 0; k < TENSORS_PER_LAYER; k++) {
                current.set(k, states.get(TENSORS_PER_LAYER * i + k)).close();
            }
            sequences.get(i).interrupted = true;
        }
    }

    @Override
    public void commit(KvCache cache) {
        entryOf(cache).interrupted = false;
    }

    @Override
    public void free(KvCache cache) {
        Entry entry = entries.remove(cache);
        if (entry != null) {
            close(entry.states);
            entry.snapshots.values().forEach(StateCaches::close);
        }
    }

    private Entry entryOf(KvCache cache) {
        return Objects.requireNonNull(entries.get(cache), "the cache is closed");
    }

    private boolean forgets(int index) {
        return spec.layerType(index / TENSORS_PER_LAYER) != LayerType.FULL_ATTENTION;
    }

    /** @param end the number of positions to keep, or 0 for the whole state */
    private DeviceTensor share(DeviceTensor state, int end) {
        try (DeviceTensor positions = library.memory().integers(end)) {
            return library.kernel("shared_state").call(state, positions);
        }
    }

    /** Creates a tensor for each state of a sequence. */
    private List<DeviceTensor> collect(IntFunction<DeviceTensor> create) {
        List<DeviceTensor> tensors = new ArrayList<>();
        try {
            while (tensors.size() < TENSORS_PER_LAYER * spec.layers()) {
                tensors.add(create.apply(tensors.size()));
            }
        } catch (RuntimeException e) {
            close(tensors);
            throw e;
        }
        return tensors;
    }

    private static List<DeviceTensor> ofLayer(List<DeviceTensor> states, int layer) {
        return states.subList(TENSORS_PER_LAYER * layer, TENSORS_PER_LAYER * (layer + 1));
    }

    private static void close(List<DeviceTensor> tensors) {
        tensors.forEach(DeviceTensor::close);
    }
}
