package org.steelworks.core.protocol;

import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.kryo.WireMessage;
import org.steelworks.core.reason.Reason;

/**
 * Messages between a run's coordinator and slots, the actors on any node that own worker processes. A slot serves one
 * run at a time. It stays claimed while its process restarts and while the coordinator moves.
 */
public final class SlotProtocol {
    /** The receptionist key of the slots that runs may claim. */
    public static final ServiceKey<ToSlot> KEY = ServiceKey.create(ToSlot.class, "worker-slots");

    /** The receptionist key of every slot, whether or not it is in service. */
    public static final ServiceKey<ToSlot> ALL_KEY = ServiceKey.create(ToSlot.class, "all-worker-slots");

    private SlotProtocol() {}

    /** A message to a slot. */
    public sealed interface ToSlot extends WireMessage {}

    /**
     * Claims the slot for a run; answered by Claimed or Busy. The same run may claim it again from a new coordinator.
     */
    public record Claim(RunSetup setup, ActorRef<FromSlot> coordinator) implements ToSlot {}

    /** Forwards a message to the process if its incarnation still matches {@code member}. */
    public record Deliver(Member member, WorkerProtocol.ToWorker message) implements ToSlot {}

    /**
     * Makes the slot forward its copy of a plan to the process again. A slot that lacks the plan of {@code generation}
     * answers with {@link PlanReceived}.
     */
    public record RepeatPlan(Member member, long generation) implements ToSlot {}

    /** Kills and restarts the process. */
    public record Expel(Member member, Reason reason) implements ToSlot {}

    /**
     * Like {@link Expel}, but has no effect if the slot still receives messages from the process. In that case the
     * network was at fault, so the process keeps its state.
     */
    public record ExpelIfSilent(Member member, Reason reason) implements ToSlot {}

    /** Releases the slot from the run. */
    public record Release(RunId run, String reason) implements ToSlot {}

    /** The scheduler asks for a slot's device. The slot answers now, and whenever its answer changes. */
    public record Inspect(ActorRef<Inspected> replyTo) implements ToSlot {}

    /**
     * Replaces the slot's copy of its exclusion, unless an operator has changed it meanwhile. Null stands for none.
     *
     * @param expected the exclusion that the slot last reported
     */
    public record Exclude(Exclusion expected, Exclusion next) implements ToSlot {}

    /** The scheduler says that a job has ended, so the slot is no longer busy for it. */
    public record Forget(RunId run) implements ToSlot {}

    /** A job for which other programs leave too little of the GPU's memory. */
    public record BusyFor(RunId run, Reason reason) {}

    /** The answer to {@link Inspect}. */
    public record Inspected(ActorRef<ToSlot> slot, DeviceRecord.Present device, DeviceKind kind, List<BusyFor> busyFor)
            implements WireMessage {
        /** Creates the answer of a slot that is busy for no job. */
        public Inspected(ActorRef<ToSlot> slot, DeviceRecord.Present device, DeviceKind kind) {
            this(slot, device, kind, List.of());
        }
    }

    /** A message from a slot. */
    public sealed interface FromSlot extends WireMessage {}

    /**
     * The claim succeeded.
     *
     * @param gpu the UUID of a GPU that only this worker has, or empty
     * @param sharedGpu the UUID of a GPU that this worker shares with others, or empty
     */
    public record Claimed(WorkerId worker, String gpu, String sharedGpu, ActorRef<ToSlot> slot) implements FromSlot {
        /** Creates the answer of a worker that shares no GPU. */
        public Claimed(WorkerId worker, String gpu, ActorRef<ToSlot> slot) {
            this(worker, gpu, "", slot);
        }
    }

    /** The slot is assigned to another run. If it names the claiming run, its GPU lacks the free memory for that run. */
    public record Busy(WorkerId worker, ActorRef<ToSlot> slot, RunId run) implements FromSlot {}

    /**
     * The slot is being drained. Repeated until the run releases it, which happens once no decided step would be lost.
     */
    public record Leaving(ActorRef<ToSlot> slot) implements FromSlot {}

    /**
     * Acknowledges a delivered plan. The process may enter the generation much later, when its files have been copied.
     *
     * @param generation the generation of the plan that the slot keeps for the member, or 0 if it has none
     */
    public record PlanReceived(Member member, long generation) implements FromSlot {}

    /** Forwards a message from the process. */
    public record Heard(ActorRef<ToSlot> slot, WorkerProtocol.FromWorker message) implements FromSlot {}

    /**
     * The process has exited.
     *
     * @param crashed true if it failed by itself, false if it was killed
     */
    public record Exited(Member member, Reason reason, boolean crashed) implements FromSlot {}
}
