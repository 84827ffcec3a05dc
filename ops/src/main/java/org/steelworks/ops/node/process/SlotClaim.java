package org.steelworks.ops.node.process;

import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;

/** Tracks the run that has claimed a slot, and that run's coordinator. Confined to the slot's thread. */
final class SlotClaim {
    /** If a run's coordinator has been gone this long, another run may take over the slot. */
    static final long ORPHAN_NS = 30_000_000_000L;

    /** What to do with a claim. */
    enum Answer {
        TAKE,
        TAKE_OVER,
        BUSY
    }

    private final WorkerId worker;
    private final ActorRef<SlotProtocol.ToSlot> slot;
    private final boolean leaves;
    private RunSetup setup;
    private ActorRef<SlotProtocol.FromSlot> coordinator;
    private boolean elsewhere;
    private boolean orphan;
    private long orphanNs;

    /** @param leaves whether a run may move from this node to one that does not share its folders */
    SlotClaim(WorkerId worker, ActorRef<SlotProtocol.ToSlot> slot, boolean leaves) {
        this.worker = worker;
        this.slot = slot;
        this.leaves = leaves;
    }

    Answer decide(SlotProtocol.Claim wanted, long nowNs) {
        if (setup == null || serves(wanted.setup().run())) {
            return Answer.TAKE;
        }
        if (coordinator == null && !orphan) {
            // Start the timeout only now. The coordinator could not renew its claim while the node was outside the
            // cluster.
            orphan = true;
            orphanNs = nowNs;
        }
        return orphan && nowNs - orphanNs >= ORPHAN_NS ? Answer.TAKE_OVER : Answer.BUSY;
    }

    void take(SlotProtocol.Claim wanted) {
        if (!serves(wanted.setup().run())) {
            elsewhere = leaves || wanted.coordinator().path().address().hasGlobalScope();
        }
        setup = wanted.setup();
        coordinator = wanted.coordinator();
        orphan = false;
        coordinator.tell(new SlotProtocol.Claimed(worker, slot));
    }

    /** Takes over the claim of the slot's previous actor. No coordinator is known until the run claims the slot again. */
    void resume(RunSetup kept, boolean keptElsewhere) {
        setup = kept;
        elsewhere = keptElsewhere;
    }

    /** Whether the slot's process was kept for a run of this name that had another setup. */
    boolean isOutdatedBy(RunSetup wanted) {
        // each stage of a fork's replay has its own number of steps, and the release between two stages may be lost
        return serves(wanted.run())
                && !setup.equals(wanted)
                && (coordinator == null
                        || setup.train().steps() != wanted.train().steps());
    }

    void refuse(SlotProtocol.Claim wanted) {
        wanted.coordinator().tell(new SlotProtocol.Busy(worker, slot, setup.run()));
    }

    void clear() {
        setup = null;
        coordinator = null;
        orphan = false;
    }

    void coordinatorGone(ActorRef<SlotProtocol.FromSlot> gone, long nowNs) {
        if (gone.equals(coordinator)) {
            orphan = true;
            orphanNs = nowNs;
        }
    }

    void heard(WorkerProtocol.FromWorker message) {
        if (coordinator != null) {
            coordinator.tell(new SlotProtocol.Heard(slot, message));
        }
    }

    /** Asks the run to release the slot. Returns false if no coordinator can answer. */
    boolean askToLeave() {
        if (coordinator == null || orphan) {
            return false;
        }
        coordinator.tell(new SlotProtocol.Leaving(slot));
        return true;
    }

    void exited(long incarnation, Reason why, boolean crashed) {
        if (coordinator != null) {
            coordinator.tell(new SlotProtocol.Exited(new Member(worker, incarnation), why, crashed));
        }
    }

    boolean serves(RunId run) {
        return setup != null && setup.run().equals(run);
    }

    /** The run it serves, or null. */
    RunId run() {
        return setup == null ? null : setup.run();
    }

    RunSetup setup() {
        return setup;
    }

    /**
     * Whether the process uses local copies of the run's files, because the run's folders are on another machine or may
     * move there. This is decided when the slot is claimed, and does not change if the coordinator moves.
     */
    boolean isFromElsewhere() {
        return setup != null && elsewhere;
    }

    /** The run's coordinator, or null if there is no run or the run has not renewed its claim. */
    ActorRef<SlotProtocol.FromSlot> coordinator() {
        return coordinator;
    }
}
