package org.steelworks.ops.node.wiring;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.steelworks.ops.node.process.SlotStatus;

/** Tracks the latest status of each of a node's worker slots. Thread-safe. */
final class SlotTracker {
    private final int slotCount;
    private final Map<Integer, SlotStatus> slots = new ConcurrentHashMap<>();

    /** @param slotCount the number of slots */
    SlotTracker(int slotCount) {
        this.slotCount = slotCount;
    }

    void update(SlotStatus status) {
        slots.put(status.worker().slot(), status);
    }

    /** Returns the last failure of slot 0 if all slots have failed permanently, and otherwise an empty string. */
    String permanentFailure() {
        boolean allFailed = slots.size() == slotCount
                && slots.values().stream().allMatch(slot -> slot.state() == SlotStatus.State.FAILED);
        return allFailed && slotCount > 0 ? "worker 0 was " + slots.get(0).lastFailure() : "";
    }
}
