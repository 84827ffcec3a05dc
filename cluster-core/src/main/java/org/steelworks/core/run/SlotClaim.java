package org.steelworks.core.run;

import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;

/** Tracks the run that has claimed a slot, and that run's coordinator. Confined to the slot's thread. */
public final class SlotClaim {
    /** If a run's coordinator has been gone this long, another run may take over the slot. */
    public static final long ORPHAN_TIMEOUT_NS = 30_000_000_000L;

    /** What to do with a claim. */
    public enum Decision {
        TAKE,
        TAKE_OVER,
        BUSY
    }

    private final WorkerId worker;
    private final Supplier<String> gpu;
    private final Supplier<String> sharedGpu;
    private final ActorRef<SlotProtocol.ToSlot> slot;
    private final boolean runsMayMove;
    private RunSetup setup;
    private ActorRef<SlotProtocol.FromSlot> coordinator;
    private boolean usesCopies;
    private boolean orphaned;
    private long orphanedAtNs;

    /**
     * @param gpu see {@link SlotProtocol.Claimed#gpu}
     * @param runsMayMove whether a run may move from this node to one that does not share its folders */
    public SlotClaim(
            WorkerId worker,
            Supplier<String> gpu,
            Supplier<String> sharedGpu,
            ActorRef<SlotProtocol.ToSlot> slot,
            boolean runsMayMove) {
        this.worker = worker;
        this.gpu = gpu;
        this.sharedGpu = sharedGpu;
        this.slot = slot;
        this.runsMayMove = runsMayMove;
    }

    public Decision decide(SlotProtocol.Claim requested, long nowNs) {
        if (setup == null || serves(requested.setup().run())) {
            return Decision.TAKE;
        }
        if (coordinator == null && !orphaned) {
            // Start the timeout only now. The coordinator could not renew its claim while the node was outside the
            // cluster.
            orphaned = true;
            orphanedAtNs = nowNs;
        }
        return orphaned && nowNs - orphanedAtNs >= ORPHAN_TIMEOUT_NS ? Decision.TAKE_OVER : Decision.BUSY;
    }

    public void take(SlotProtocol.Claim requested) {
        if (!serves(requested.setup().run())) {
            usesCopies = runsMayMove || requested.coordinator().path().address().hasGlobalScope();
        }
        setup = requested.setup();
        coordinator = requested.coordinator();
        orphaned = false;
        confirm(requested);
    }

    /**
     * Answers a claim if it comes from the slot's own coordinator. A slot that takes no claims must do this too. Its first
     * answer may have been lost, and the run cannot save the state of a worker whose GPU it does not know.
     */
    public void confirm(SlotProtocol.Claim requested) {
        if (requested.coordinator().equals(coordinator)) {
            coordinator.tell(new SlotProtocol.Claimed(worker, gpu.get(), sharedGpu.get(), slot));
        }
    }

    /** Takes over the claim of the slot's previous actor. No coordinator is known until the run claims the slot again. */
    public void resume(RunSetup retainedSetup, boolean keptUsesCopies) {
        setup = retainedSetup;
        usesCopies = keptUsesCopies;
    }

    /**
     * Returns whether the slot holds a stale setup for the requested run, so that its process must leave the run and
     * reopen it.
     */
    public boolean isOutdatedBy(RunSetup requested) {
        // Each stage of a fork's replay has a different step count, and the Release message between two stages may be
        // lost.
        return serves(requested.run())
                && !setup.equals(requested)
                && (coordinator == null
                        || setup.train().steps() != requested.train().steps());
    }

    public void refuse(SlotProtocol.Claim requested) {
        requested.coordinator().tell(new SlotProtocol.Busy(worker, slot, setup.run()));
    }

    public void clear() {
        setup = null;
        coordinator = null;
        orphaned = false;
    }

    public void coordinatorGone(ActorRef<SlotProtocol.FromSlot> gone, long nowNs) {
        if (gone.equals(coordinator)) {
            orphaned = true;
            orphanedAtNs = nowNs;
        }
    }

    public void forwardToCoordinator(WorkerProtocol.FromWorker message) {
        if (coordinator != null) {
            coordinator.tell(new SlotProtocol.Heard(slot, message));
        }
    }

    public void acknowledgePlan(Member member, long generation) {
        if (coordinator != null) {
            coordinator.tell(new SlotProtocol.PlanReceived(member, generation));
        }
    }

    /** Asks the run to release the slot. Returns false if no coordinator can answer. */
    public boolean askToLeave() {
        if (coordinator == null || orphaned) {
            return false;
        }
        coordinator.tell(new SlotProtocol.Leaving(slot));
        return true;
    }

    public void reportExit(long incarnation, Reason reason, boolean crashed) {
        if (coordinator != null) {
            coordinator.tell(new SlotProtocol.Exited(new Member(worker, incarnation), reason, crashed));
        }
    }

    public boolean serves(RunId run) {
        return setup != null && setup.run().equals(run);
    }

    /** Returns the run that has claimed this slot, or null. */
    public RunId run() {
        return setup == null ? null : setup.run();
    }

    public RunSetup setup() {
        return setup;
    }

    /**
     * Whether the process uses local copies of the run's files, because the run's folders are on another machine or may
     * move there. This is decided when the slot is claimed, and does not change if the coordinator moves.
     */
    public boolean usesCopies() {
        return setup != null && usesCopies;
    }

    /** The run's coordinator, or null if there is no run or the run has not renewed its claim. */
    public ActorRef<SlotProtocol.FromSlot> coordinator() {
        return coordinator;
    }
}
