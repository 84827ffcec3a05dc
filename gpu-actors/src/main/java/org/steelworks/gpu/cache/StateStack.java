package org.steelworks.gpu.cache;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Keeps the states of fixed size: the tails of convolutions and the memories of the delta rule. The sequences of the
 * latest decoding step have theirs in one stack for each state, so a step with the same rows copies nothing. Any other
 * sequence has tensors of its own, which are never modified. Device thread only.
 */
final class StateStack {
    /** The start of a run that is not in the old stack. See {@code restack} in {@code kernels/state_pool.ts}. */
    private static final long JOINING = -1;

    private final KernelLibrary library;
    private final int tensors;
    private final Consumer<KvCache> onLost;
    private final Map<KvCache, List<DeviceTensor>> own = new HashMap<>();
    private final Map<KvCache, Integer> rowOf = new LinkedHashMap<>();
    /** Empty while no sequence is stacked. */
    private final List<DeviceTensor> stacks = new ArrayList<>();

    private int rows;

    /**
     * @param tensors the number of state tensors of a sequence
     * @param onLost is called for each sequence whose states a failure has destroyed
     */
    StateStack(KernelLibrary library, int tensors, Consumer<KvCache> onLost) {
        this.library = library;
        this.tensors = tensors;
        this.onLost = onLost;
    }

    /** Adds an empty sequence. */
    void add(KvCache cache) {
        own.put(cache, emptyStates());
    }

    /** Returns the modifiable list of a sequence's own states. If it is stacked, all sequences leave the stack. */
    List<DeviceTensor> statesOf(KvCache cache) {
        if (rowOf.containsKey(cache)) {
            arrange(List.of(), 0);
        }
        return Objects.requireNonNull(own.get(cache), "the cache has no states");
    }

    /** Returns the modifiable list of the stacks, whose first rows are then these sequences. The others are idle. */
    List<DeviceTensor> arrange(List<KvCache> caches, int newRows) {
        boolean unchanged = newRows == rows
                && caches.size() == rowOf.size()
                && IntStream.range(0, caches.size()).allMatch(row -> rowOf.getOrDefault(caches.get(row), -1) == row);
        if (unchanged) {
            return stacks;
        }
        try {
            restack(caches, newRows);
        } catch (RuntimeException e) {
            List<KvCache> affected = new ArrayList<>(rowOf.keySet());
            affected.addAll(caches);
            for (KvCache cache : affected) {
                remove(cache);
                add(cache);
                onLost.accept(cache);
            }
            throw e;
        }
        rowOf.clear();
        for (KvCache cache : caches) {
            own.remove(cache);
            rowOf.put(cache, rowOf.size());
        }
        rows = newRows;
        releaseIfUnused();
        return stacks;
    }

    /** Moves one state at a time, so that only that one exists twice. */
    private void restack(List<KvCache> caches, int newRows) {
        List<List<DeviceTensor>> joining =
                caches.stream().filter(own::containsKey).map(this::statesOf).toList();
        Map<KvCache, Integer> leaving = new LinkedHashMap<>(rowOf);
        leaving.keySet().removeAll(Set.copyOf(caches));
        List<List<DeviceTensor>> left = leaving.keySet().stream()
                .map(cache -> own.computeIfAbsent(cache, absent -> new ArrayList<>()))
                .toList();
        if (stacks.isEmpty()) {
            stacks.addAll(emptyStates());
        }
        try (DeviceTensor runs = library.memory().integers(runs(caches));
                DeviceTensor leavingRows = library.memory()
                        .integers(
                                leaving.values().stream().mapToLong(row -> row).toArray());
                DeviceTensor rowCount = library.memory().integers(newRows)) {
            for (int i = 0; i < tensors; i++) {
                int index = i;
                List<DeviceTensor> given =
                        joining.stream().map(states -> states.get(index)).toList();
                try (TensorScope scope = new TensorScope()) {
                    List<DeviceTensor> results = library.kernel("restack")
                            .callAllWithList(scope, given, stacks.get(i), runs, leavingRows, rowCount);
                    stacks.set(i, scope.release(results.get(0))).close();
                    for (int k = 0; k < left.size(); k++) {
                        left.get(k).add(scope.release(results.get(k + 1)));
                    }
                }
                BlockStore.close(given);
            }
        }
    }

    /** Returns the start and the length of each run of sequences that are neighbours in the old stack too. */
    private long[] runs(List<KvCache> caches) {
        List<Long> runs = new ArrayList<>();
        long previous = JOINING;
        for (KvCache cache : caches) {
            Integer stacked = rowOf.get(cache);
            long row = stacked == null ? JOINING : stacked;
            if (previous != JOINING && row == previous + 1) {
                runs.set(runs.size() - 1, runs.get(runs.size() - 1) + 1);
            } else {
                Collections.addAll(runs, row, 1L);
            }
            previous = row;
        }
        return runs.stream().mapToLong(value -> value).toArray();
    }

    /** Frees a sequence's states. Does nothing if it has none. */
    void remove(KvCache cache) {
        List<DeviceTensor> states = own.remove(cache);
        if (states != null) {
            BlockStore.close(states);
        }
        rowOf.remove(cache);
        releaseIfUnused();
    }

    private void releaseIfUnused() {
        if (rowOf.isEmpty()) {
            BlockStore.close(stacks);
            stacks.clear();
            rows = 0;
        }
    }

    private List<DeviceTensor> emptyStates() {
        List<DeviceTensor> states = new ArrayList<>();
        while (states.size() < tensors) {
            states.add(library.memory().zeros(0));
        }
        return states;
    }
}
