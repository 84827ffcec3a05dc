package org.steelworks.core.device;

import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.id.WorkerId;

/**
 * Knows the device of each slot in the cluster, and counts the slots by their kind. Not thread-safe.
 *
 * @param <S> the address of a slot
 */
public final class SlotCensus<S extends Comparable<? super S>> {
    /** Messages between nodes can be lost. */
    private static final long INSPECTION_INTERVAL_MS = 5_000;

    private final Consumer<S> inspect;
    private final Consumer<Map<DeviceKind, Integer>> onCounted;

    private Set<S> slots = Set.of();
    /** The reachable slots that runs may claim. */
    private Set<S> inService = Set.of();

    private final Map<S, DeviceRecord.Present> devices = new HashMap<>();
    private final Map<S, DeviceKind> kinds = new HashMap<>();
    private final Map<S, List<BusyWorker>> busyBySlot = new HashMap<>();
    private long inspectedMs;

    private Map<DeviceKind, Map<S, Integer>> pools = Map.of();
    private Map<String, DeviceKind> kindsByWorker = Map.of();
    private Map<DeviceKind, Integer> counts = Map.of();
    private Map<S, List<BusyWorker>> busy = Map.of();
    private boolean countDue;

    /**
     * @param inspect asks a slot for its device. The answer goes to {@link #onInspected}
     * @param onCounted receives the number of slots in service of each kind, whenever it, a kind's slots or the busy
     *     workers change
     */
    public SlotCensus(Consumer<S> inspect, Consumer<Map<DeviceKind, Integer>> onCounted) {
        this.inspect = inspect;
        this.onCounted = onCounted;
    }

    // ---- inputs

    /** Takes all slots of the cluster, whether or not they are reachable or in service. */
    public void onSlots(Set<S> all) {
        slots = all;
        devices.keySet().retainAll(all);
        kinds.keySet().retainAll(all);
        busyBySlot.keySet().retainAll(all);
        inspect(slot -> !devices.containsKey(slot));
        countWhenKnown();
    }

    public void onInService(Set<S> claimable) {
        inService = claimable;
        countWhenKnown();
    }

    /** Ignores the answer of a slot that has left. */
    public void onInspected(S slot, DeviceRecord.Present device, DeviceKind kind) {
        if (slots.contains(slot)) {
            devices.put(slot, device);
            if (!kind.equals(kinds.put(slot, kind))) {
                countWhenKnown();
            }
        }
    }

    /** Takes the jobs for which a slot is busy. */
    public void onBusy(S slot, List<BusyWorker> jobs) {
        if (slots.contains(slot) && !jobs.equals(busyBySlot.getOrDefault(slot, List.of()))) {
            busyBySlot.put(slot, jobs);
            busyBySlot.values().removeIf(List::isEmpty);
            countWhenKnown();
        }
    }

    public void onTick(long nowMs) {
        if (Math.abs(nowMs - inspectedMs) >= INSPECTION_INTERVAL_MS) {
            inspectedMs = nowMs;
            inspectAll();
        } else {
            inspect(slot -> inService.contains(slot) && !devices.containsKey(slot));
        }
        if (countDue) {
            count();
        }
    }

    public void inspectAll() {
        inspect(slot -> true);
    }

    private void inspect(Predicate<S> filter) {
        slots.stream().filter(filter).sorted().forEach(inspect);
    }

    /** Slots that appear together are counted together, so that a job can choose among them. The next tick ends the wait. */
    private void countWhenKnown() {
        countDue = true;
        if (kinds.keySet().containsAll(inService)) {
            count();
        }
    }

    private void count() {
        Map<DeviceKind, Map<S, Integer>> nextPools = new HashMap<>();
        Map<DeviceKind, Integer> nextCounts = new HashMap<>();
        kindsByWorker = new HashMap<>();
        devices.forEach((slot, device) -> {
            DeviceKind kind = Objects.requireNonNull(kinds.get(slot));
            nextPools
                    .computeIfAbsent(kind, key -> new HashMap<>())
                    .put(slot, WorkerId.parse(device.worker()).slot());
            nextCounts.merge(kind, inService.contains(slot) ? 1 : 0, Integer::sum);
            kindsByWorker.put(device.worker(), kind);
        });
        Map<S, List<BusyWorker>> nextBusy = new HashMap<>(busyBySlot);
        nextBusy.keySet().retainAll(inService);
        if (!nextPools.equals(pools) || !nextCounts.equals(counts) || !nextBusy.equals(busy)) {
            busy = nextBusy;
            pools = nextPools;
            counts = nextCounts;
            onCounted.accept(counts);
        }
        countDue = false;
    }

    // ---- answers

    /** The slots of one kind with their numbers, whether or not they are in service. */
    public Map<S, Integer> slotsOf(DeviceKind pool) {
        return pools.getOrDefault(pool, Map.of());
    }

    /** The slots in service that are busy for some job. */
    public Map<S, List<BusyWorker>> busy() {
        return Collections.unmodifiableMap(busy);
    }

    /** Null if the worker's slot has not reported its kind. */
    public @Nullable DeviceKind kindOf(String worker) {
        return kindsByWorker.get(worker);
    }

    /** Empty if the slot has not reported its device. */
    public String workerOf(S slot) {
        DeviceRecord.Present device = devices.get(slot);
        return device == null ? "" : device.worker();
    }

    /** A view of what the slots last said about their devices. */
    public Collection<DeviceRecord.Present> devices() {
        return Collections.unmodifiableCollection(devices.values());
    }

    /** See {@link DeviceRecord.Present#gpu}. Also empty if the worker is not in the cluster. */
    public String gpuOf(String worker) {
        return devices.values().stream()
                .filter(device -> device.worker().equals(worker))
                .map(DeviceRecord.Present::gpu)
                .findAny()
                .orElse("");
    }
}
