package org.steelworks.core.step;

import java.util.BitSet;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Prefetches the token blocks of a member's leaves for the current step and the next few. */
final class BlockWindow {
    /** The number of steps to prefetch after the current one. */
    private static final int BLOCKS_AHEAD = 2;

    private final MemberContext context;
    private final StepPort port;
    /** Leaves whose tokens are in memory, by step. */
    private final NavigableMap<Long, BitSet> blocks = new TreeMap<>();

    BlockWindow(MemberContext context, StepPort port) {
        this.context = context;
        this.port = port;
    }

    void request() {
        long last = Math.min(context.plan().lastStep(), context.current().step + BLOCKS_AHEAD);
        port.requestBlocks(context.generation(), context.current().step, last, context.range());
    }

    boolean arePresent() {
        BitSet present = blocks.get(context.current().step);
        return present != null
                && present.nextClearBit(context.range().from())
                        >= context.range().to();
    }

    /** Returns false for a block outside the window, which is ignored. */
    boolean add(long step, int leaf) {
        boolean inside = step >= context.current().step && step <= context.current().step + BLOCKS_AHEAD;
        if (inside) {
            blocks.computeIfAbsent(step, s -> new BitSet()).set(leaf);
        }
        return inside;
    }

    void dropOld() {
        blocks.headMap(context.current().step).clear();
    }

    void clear() {
        blocks.clear();
    }
}
