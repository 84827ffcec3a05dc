package org.steelworks.core.step;

import java.util.BitSet;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.steelworks.core.leaf.LeafRange;

/** Prefetches the token blocks of a member's leaves for the current step and the next few. */
final class BlockWindow {
    /** The number of steps to prefetch after the current one. */
    private static final int PREFETCH_STEPS = 2;

    private final MemberContext context;
    private final StepPort port;
    private final MemberAudit audit;
    /** Leaves whose tokens are in memory, by step. */
    private final NavigableMap<Long, BitSet> receivedLeavesByStep = new TreeMap<>();

    private boolean hasReceived;
    private long quietSinceNs;

    BlockWindow(MemberContext context, MemberAudit audit, StepPort port) {
        this.audit = audit;
        this.context = context;
        this.port = port;
    }

    void request() {
        long last = Math.min(context.plan().lastStep(), context.current().step + PREFETCH_STEPS);
        port.requestBlocks(context.generation(), context.current().step, last, context.leafRange(), audit.task());
    }

    /**
     * Repeats the request if the current step lacks tokens. The feed then sends whole steps again, so a feed that has
     * answered in this generation gets time for a long round trip.
     */
    void requestAgain(long nowNs) {
        if (!hasCurrentStep() && (!hasReceived || nowNs - quietSinceNs >= ResendTimer.MAX_DELAY_NS)) {
            quietSinceNs = nowNs;
            request();
        }
    }

    boolean hasCurrentStep() {
        BitSet present = receivedLeavesByStep.get(context.current().step);
        return present != null
                && hasAll(present, context.leafRange())
                && (audit.task().step() != context.current().step
                        || audit.task().ranges().stream().allMatch(range -> hasAll(present, range)));
    }

    private static boolean hasAll(BitSet present, LeafRange range) {
        return present.nextClearBit(range.from()) >= range.to();
    }

    /** Returns false for a block outside the window, which is ignored. */
    boolean add(long step, int leaf, long nowNs) {
        boolean inWindow = step >= context.current().step && step <= context.current().step + PREFETCH_STEPS;
        if (inWindow) {
            receivedLeavesByStep.computeIfAbsent(step, s -> new BitSet()).set(leaf);
            hasReceived = true;
            quietSinceNs = nowNs;
        }
        return inWindow;
    }

    void dropOld() {
        receivedLeavesByStep.headMap(context.current().step).clear();
    }

    void clear() {
        receivedLeavesByStep.clear();
        hasReceived = false;
    }
}
