package org.steelworks.gpu.cache;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntFunction;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.plan.DecodingPlan;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * The general block's store on a GPU. It lets a decoding step compute each mixer once for all rows.
 *
 * <ul>
 *   <li>Full attention has its keys and values in a {@link KvPool}.
 *   <li>Windows have a second pool. A sequence's range there is a ring of at most the window's length, in which a new
 *       position overwrites the one that has left the window. The order of the keys depends only on the position.
 *   <li>Convolutions and the delta rule have a {@link StateStack}.
 *   <li>A layer that reads the keys of another one has no state.
 * </ul>
 *
 * <p>A prompt is computed as with {@link StateCaches}, and its states are then written here. See
 * {@code kernels/state_pool.ts}. Device thread only.
 */
public final class StatePool extends BlockStore {
    /** The kernels that compute with this store. Its other kernels only move states, and change no result. */
    public static final List<String> KERNELS = List.of("block_step", "joined_adapter");

    /** Where a layer has its states. */
    private enum Home {
        FULL,
        RING,
        STACK,
        NONE
    }

    /** A sequence's ranges in the two pools. */
    private record Ranges(KvCache full, KvCache ring) {}

    private final List<Home> homes = new ArrayList<>();
    /** The index of each layer among the layers with its home. */
    private final List<Integer> indices = new ArrayList<>();

    private final int window;
    private final KvPool full;
    private final KvPool rings;
    private final StateStack stack;
    private final Map<KvCache, Ranges> ranges = new HashMap<>();

    /** @param onEmpty runs when the last cache is closed */
    public StatePool(KernelLibrary library, DecodingPlan plan, CachedSpans spans, Runnable onEmpty) {
        super(library, plan.model(), spans);
        Map<Home, Integer> counts = new EnumMap<>(Home.class);
        for (int layer = 0; layer < spec.layers(); layer++) {
            Home home = spec.readsKeys(layer)
                    ? Home.NONE
                    : switch (spec.layerType(layer)) {
                        case FULL_ATTENTION -> Home.FULL;
                        case SLIDING_ATTENTION -> Home.RING;
                        case CONV, LINEAR_ATTENTION -> Home.STACK;
                    };
            homes.add(home);
            indices.add(counts.merge(home, 1, Integer::sum) - 1);
        }
        this.window = counts.containsKey(Home.RING) ? spec.attention().window() : 1;
        this.full = new KvPool(
                library, plan, spec.attentionOf(LayerType.FULL_ATTENTION), counts.getOrDefault(Home.FULL, 0), onEmpty);
        this.rings = new KvPool(
                library,
                plan,
                spec.attentionOf(LayerType.SLIDING_ATTENTION),
                counts.getOrDefault(Home.RING, 0),
                () -> {});
        this.stack = new StateStack(library, TENSORS_PER_LAYER * counts.getOrDefault(Home.STACK, 0), this::interrupt);
    }

    @Override
    public void reserve(int sequences, long positions) {
        full.reserve(sequences, positions);
        rings.reserve(sequences, Math.min(positions, (long) sequences * window));
    }

    @Override
    void create(KvCache cache) {
        int ringSize = Math.min(cache.capacity(), window);
        if (needsSnapshots()) {
            // Long sequences need mostly the first pool, and short ones the rest. They share one budget.
            full.trim(cache.capacity());
            rings.trim(ringSize);
        }
        KvCache fullRange = full.open(cache.capacity());
        try {
            ranges.put(cache, new Ranges(fullRange, rings.open(ringSize)));
        } catch (RuntimeException e) {
            fullRange.close();
            throw e;
        }
        stack.add(cache);
    }

    @Override
    public boolean reusesFreedPositions() {
        return true;
    }

    @Override
    List<DeviceTensor> freeze(KvCache cache, int layer) {
        return homes.get(layer) == Home.STACK ? share(ownState(cache, layer), 0) : read(cache, layer);
    }

    @Override
    void restore(KvCache from, KvCache to, int end, Optional<List<DeviceTensor>> snapshot) {
        interrupt(to);
        full.copy(rangesOf(from).full, rangesOf(to).full, to.length(), end);
        if (snapshot.isEmpty()) {
            rings.copy(rangesOf(from).ring, rangesOf(to).ring, 0, Math.min(end, window));
        }
        for (int layer = 0; layer < spec.layers(); layer++) {
            if (homes.get(layer) == Home.STACK) {
                List<DeviceTensor> state =
                        snapshot.isPresent() ? ofLayer(snapshot.get(), layer) : ownState(from, layer);
                replace(ownState(to, layer), share(state, 0));
            } else if (homes.get(layer) == Home.RING && snapshot.isPresent()) {
                write(to, layer, 0, end, ofLayer(snapshot.get(), layer));
            }
        }
    }

    /** The sequence cannot continue, so only its snapshots need the layers that forget. */
    @Override
    void cut(KvCache cache, int end) {
        if (needsSnapshots()) {
            if (end == cache.length()) {
                snapshot(cache);
            }
            rangesOf(cache).ring.close();
            stack.remove(cache);
        }
        rangesOf(cache).full.truncate(end);
    }

    @Override
    public Arguments arguments(List<KvCache> caches, int rows, int tokens, TensorScope scope) {
        if (rows != 1) {
            throw new IllegalArgumentException("a prompt's pass has one row, not " + rows);
        }
        requireUninterrupted(caches);
        KvCache cache = caches.get(0);
        List<DeviceTensor> given = new ArrayList<>();
        return new Arguments(
                spans(1, 1, tokens, scope),
                layer -> {
                    if (homes.get(layer) == Home.STACK) {
                        return ownState(cache, layer);
                    }
                    read(cache, layer).forEach(tensor -> given.add(scope.own(tensor)));
                    return given;
                },
                (layer, state) -> {
                    interrupt(cache);
                    if (homes.get(layer) == Home.STACK) {
                        replace(ownState(cache, layer), state);
                        return;
                    }
                    state.forEach(tensor -> given.add(scope.own(tensor)));
                    write(cache, layer, cache.length(), cache.length() + tokens, state);
                    close(given);
                    given.clear();
                },
                false);
    }

    @Override
    public Arguments stepArguments(List<KvCache> caches, int rows, TensorScope scope) {
        requireUninterrupted(caches);
        List<DeviceTensor> stacks = stack.arrange(caches, rows);
        IntFunction<List<DeviceTensor>> ofFull = poolArguments(Home.FULL, caches, rows, scope);
        IntFunction<List<DeviceTensor>> ofRings = poolArguments(Home.RING, caches, rows, scope);
        return new Arguments(
                spans(caches.size(), rows, 1, scope),
                layer -> {
                    if (layer == 0) {
                        caches.forEach(this::interrupt);
                    }
                    return switch (homes.get(layer)) {
                        case FULL -> ofFull.apply(indices.get(layer));
                        case RING -> ofRings.apply(indices.get(layer));
                        case STACK -> ofLayer(stacks, indices.get(layer));
                        case NONE -> List.of();
                    };
                },
                (layer, state) -> {
                    if (homes.get(layer) == Home.STACK) {
                        replace(ofLayer(stacks, indices.get(layer)), state);
                    }
                },
                true);
    }

    /** Returns the {@code states} of {@code attention_step}, by the index of a layer in its pool. */
    private IntFunction<List<DeviceTensor>> poolArguments(
            Home home, List<KvCache> caches, int rows, TensorScope scope) {
        if (!homes.contains(home)) {
            return index -> List.of();
        }
        KvPool pool = poolOf(home);
        List<KvCache> used = caches.stream().map(cache -> rangeOf(cache, home)).toList();
        ByteBuffer writeOffsets = AlignedBuffers.allocate(DType.I64, used.size());
        for (int row = 0; row < used.size(); row++) {
            KvCache range = used.get(row);
            long offset = (long) pool.offsetOf(range) + (caches.get(row).length() % range.capacity());
            writeOffsets.putLong(row * Long.BYTES, offset);
        }
        DeviceTensor bounds = scope.own(pool.bounds(used, rows, 1));
        DeviceTensor ends = scope.own(library.toDevice(writeOffsets, DType.I64, used.size(), 1, 1));
        return index -> List.of(pool.layer(index), bounds, ends);
    }

    @Override
    public void commit(KvCache cache, int end) {
        super.commit(cache, end);
        for (KvCache range : List.of(rangesOf(cache).full, rangesOf(cache).ring)) {
            range.advance(Math.min(end, range.capacity()) - range.length());
        }
    }

    @Override
    void destroy(KvCache cache) {
        stack.remove(cache);
        rangesOf(cache).ring.close();
        rangesOf(cache).full.close();
        ranges.remove(cache);
    }

    /** Returns the state of a layer of attention, which the caller owns. That of a window is a copy. */
    private List<DeviceTensor> read(KvCache cache, int layer) {
        try (TensorScope scope = new TensorScope()) {
            DeviceTensor copies = scope.own(library.memory().integers(forgets(layer) ? 1 : 0));
            List<DeviceTensor> state = library.kernel("pool_read_state")
                    .callAll(scope, tensorOf(layer), scope.own(place(cache, layer, 0, cache.length())), copies);
            state.forEach(scope::release);
            return state;
        }
    }

    /** Writes the positions {@code [first, end)} of a state of attention that ends with them. */
    private void write(KvCache cache, int layer, int first, int end, List<DeviceTensor> state) {
        try (DeviceTensor place = place(cache, layer, first, end)) {
            library.kernel("pool_write_state").run(tensorOf(layer), place, state.get(0), state.get(1));
        }
    }

    /** Returns the kernels' {@code place} of those positions in {@code [first, end)} that a later query sees. */
    private DeviceTensor place(KvCache cache, int layer, int first, int end) {
        Home home = homes.get(layer);
        KvCache range = rangeOf(cache, home);
        int firstSeen = home == Home.RING ? Math.max(first, end - window + 1) : first;
        return library.memory().integers(poolOf(home).offsetOf(range), range.capacity(), firstSeen, end);
    }

    private List<DeviceTensor> ownState(KvCache cache, int layer) {
        return ofLayer(stack.statesOf(cache), indices.get(layer));
    }

    private DeviceTensor tensorOf(int layer) {
        return poolOf(homes.get(layer)).layer(indices.get(layer));
    }

    private KvPool poolOf(Home home) {
        return home == Home.FULL ? full : rings;
    }

    private KvCache rangeOf(KvCache cache, Home home) {
        return home == Home.FULL ? rangesOf(cache).full : rangesOf(cache).ring;
    }

    private Ranges rangesOf(KvCache cache) {
        return Objects.requireNonNull(ranges.get(cache), "the cache is closed");
    }
}
