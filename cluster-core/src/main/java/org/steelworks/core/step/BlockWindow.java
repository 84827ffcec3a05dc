package org.steelworks.core.step;

import java.util.BitSet;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Prefetches the token blocks of a member's leaves for the current step and the next few. */
final class BlockWindow {
    /** The number of steps to prefetch after the current one. */
    private static final int BLOCKS_AHEAD = 2;

    private final Seat seat;
    private final StepPort port;
    /** Leaves whose tokens are in memory, by step. */
    private final NavigableMap<Long, BitSet> blocks = new TreeMap<>();

    BlockWindow(Seat seat, StepPort port) {
        this.seat = seat;
        this.port = port;
    }

    void request() {
        long last = Math.min(seat.plan().lastStep(), seat.current().step + BLOCKS_AHEAD);
        port.wantBlocks(seat.generation(), seat.current().step, last, seat.range());
    }

    boolean arePresent() {
        BitSet present = blocks.get(seat.current().step);
        return present != null
                && present.nextClearBit(seat.range().from()) >= seat.range().to();
    }

    /** Returns false for a block outside the window, which is ignored. */
    boolean add(long step, int leaf) {
        boolean inside = step >= seat.current().step && step <= seat.current().step + BLOCKS_AHEAD;
        if (inside) {
            blocks.computeIfAbsent(step, s -> new BitSet()).set(leaf);
        }
        return inside;
    }

    void dropOld() {
        blocks.headMap(seat.current().step).clear();
    }

    void clear() {
        blocks.clear();
    }
}
