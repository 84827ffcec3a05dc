package org.steelworks.gpu.cache;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * A store of the general block. Only full attention can be cut back to any position. All other layers forget, so they
 * return only to a {@linkplain KvCache#snapshot snapshot}. This class keeps the snapshots, and a subclass keeps the
 * current states. Device thread only.
 */
public abstract class BlockStore implements KvStore {
    static final int TENSORS_PER_LAYER = 2;

    /** Builds the kernels' {@code spans} of a pass whose first rows continue cached sequences. */
    public interface CachedSpans {
        long[] of(int sequences, int rows, int length);
    }

    private static final class History {
        /** By position, the states of the layers that forget. Those of the others are empty tensors. */
        final NavigableMap<Integer, List<DeviceTensor>> snapshots = new TreeMap<>();
        /** Whether a pass has changed the states of only some layers. */
        boolean interrupted;
    }

    final KernelLibrary library;
    final ModelSpec spec;
    private final CachedSpans spans;
    private final Map<KvCache, History> histories = new HashMap<>();

    BlockStore(KernelLibrary library, ModelSpec spec, CachedSpans spans) {
        this.library = library;
        this.spec = spec;
        this.spans = spans;
    }

    /** Creates the states of an empty sequence. */
    abstract void create(KvCache cache);

    /** Returns the current state of a layer that forgets. The caller owns it, and no pass modifies it. */
    abstract List<DeviceTensor> freeze(KvCache cache, int layer);

    /**
     * Gives {@code to} the states that {@code from} had at {@code end}.
     *
     * @param snapshot the snapshot there. Without one, the layers that forget are still at that position.
     */
    abstract void restore(KvCache from, KvCache to, int end, Optional<List<DeviceTensor>> snapshot);

    /** Shortens a sequence to a reusable position. */
    abstract void cut(KvCache cache, int end);

    /** Frees the current states. */
    abstract void destroy(KvCache cache);

    @Override
    public KvCache open(int capacity) {
        KvCache cache = new KvCache(this, capacity);
        create(cache);
        histories.put(cache, new History());
        return cache;
    }

    @Override
    public boolean needsSnapshots() {
        return IntStream.range(0, spec.layers()).anyMatch(this::forgets);
    }

    @Override
    public void snapshot(KvCache cache) {
        if (needsSnapshots() && snapshotAt(cache, cache.length()).isEmpty()) {
            List<DeviceTensor> states = collect(layer -> forgets(layer) ? freeze(cache, layer) : emptyState());
            historyOf(cache).snapshots.put(cache.length(), states);
        }
    }

    Optional<List<DeviceTensor>> snapshotAt(KvCache cache, int position) {
        return Optional.ofNullable(historyOf(cache).snapshots.get(position));
    }

    @Override
    public int reusableLength(KvCache cache, int end) {
        History history = historyOf(cache);
        if (!needsSnapshots() || (end == cache.length() && !history.interrupted)) {
            return end;
        }
        Integer snapshot = history.snapshots.floorKey(end);
        return snapshot == null ? 0 : snapshot;
    }

    @Override
    public int snapshots(KvCache cache) {
        return historyOf(cache).snapshots.headMap(cache.length()).size();
    }

    @Override
    public void copy(KvCache from, KvCache to, int first, int end) {
        if (first < end) {
            requireReusable(from, end);
            restore(from, to, end, snapshotAt(from, end));
            historyOf(to).interrupted = false;
        }
    }

    @Override
    public void truncate(KvCache cache, int end) {
        requireReusable(cache, end);
        cut(cache, end);
        History history = historyOf(cache);
        history.interrupted = false;
        Map<Integer, List<DeviceTensor>> later = history.snapshots.tailMap(end, false);
        later.values().forEach(BlockStore::close);
        later.clear();
    }

    private void requireReusable(KvCache cache, int end) {
        if (reusableLength(cache, end) != end) {
            throw new IllegalArgumentException("a cache of " + cache.length() + " positions has no snapshot at " + end);
        }
    }

    /** Records that the cache's states belong to no position, until its pass is committed. */
    void interrupt(KvCache cache) {
        historyOf(cache).interrupted = true;
    }

    void requireUninterrupted(List<KvCache> caches) {
        if (caches.stream().anyMatch(cache -> historyOf(cache).interrupted)) {
            throw new IllegalStateException("a cache cannot continue after a pass that was cancelled or failed");
        }
    }

    @Override
    public void commit(KvCache cache, int end) {
        historyOf(cache).interrupted = false;
    }

    @Override
    public void free(KvCache cache) {
        History history = histories.remove(cache);
        if (history != null) {
            history.snapshots.values().forEach(BlockStore::close);
            destroy(cache);
        }
    }

    private History historyOf(KvCache cache) {
        return Objects.requireNonNull(histories.get(cache), "the cache is closed");
    }

    boolean forgets(int layer) {
        return spec.layerType(layer) != LayerType.FULL_ATTENTION && !spec.readsKeys(layer);
    }

    DeviceTensor spans(int sequences, int rows, int tokens, TensorScope scope) {
        return scope.own(library.memory().integers(spans.of(sequences, rows, tokens)));
    }

    /** The state of a layer at the start of a sequence. */
    List<DeviceTensor> emptyState() {
        return List.of(library.memory().zeros(0), library.memory().zeros(0));
    }

    /**
     * Returns a layer's state in the memory of another one.
     *
     * @param end the number of positions of full attention to keep, or 0 for the whole state
     */
    List<DeviceTensor> share(List<DeviceTensor> state, int end) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor positions = scope.own(library.memory().integers(end));
            List<DeviceTensor> shared = state.stream()
                    .map(tensor -> scope.own(library.kernel("shared_state").call(tensor, positions)))
                    .toList();
            shared.forEach(scope::release);
            return shared;
        }
    }

    /** Creates a state for each layer, and returns their tensors in one modifiable list. */
    List<DeviceTensor> collect(IntFunction<List<DeviceTensor>> create) {
        List<DeviceTensor> tensors = new ArrayList<>();
        try {
            for (int layer = 0; layer < spec.layers(); layer++) {
                tensors.addAll(create.apply(layer));
            }
        } catch (RuntimeException e) {
            close(tensors);
            throw e;
        }
        return tensors;
    }

    /** Returns a view of one layer's part of such a list. */
    static List<DeviceTensor> ofLayer(List<DeviceTensor> states, int layer) {
        return states.subList(TENSORS_PER_LAYER * layer, TENSORS_PER_LAYER * (layer + 1));
    }

    /** Replaces the tensors of a list, and closes the old ones. */
    static void replace(List<DeviceTensor> current, List<DeviceTensor> next) {
        for (int i = 0; i < current.size(); i++) {
            current.set(i, next.get(i)).close();
        }
    }

    static void close(List<DeviceTensor> tensors) {
        tensors.forEach(DeviceTensor::close);
    }
}
