package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.reason.Reason;
import org.steelworks.gpu.plan.GpuRoomRule;
import org.steelworks.gpu.tensor.DeviceFault;
import org.steelworks.ops.jobs.eval.EvalProtocol.Ended;
import org.steelworks.ops.jobs.eval.EvalProtocol.Order;
import org.steelworks.ops.jobs.eval.EvalProtocol.Why;
import org.steelworks.ops.platform.health.ExclusionMark;
import org.steelworks.ops.platform.machine.GpuRoomProbe;
import org.steelworks.ops.transfer.copy.RunCopies;

/**
 * Runs evaluation processes on a node with the role {@code gpu}, at most one per worker slot, and kills them when it
 * stops. Starting a process blocks briefly, so spawn this actor on the blocking dispatcher.
 */
public final class EvalHost extends AbstractBehavior<EvalHost.Command> {
    public sealed interface Command {}

    /** An event on the node's event stream that reports whether a worker slot is in use by a training run. */
    public record SlotUse(int slot, boolean trains) implements Command {}

    /** An event that names the jobs for which other programs leave too little of a slot's GPU memory. */
    public record SlotBusy(int slot, Set<String> jobs) implements Command {}

    /** An event that tells a slot that a job's process has found too little free memory on its GPU. */
    public record MemoryShortage(int slot, RunId job, long neededBytes, Reason reason) {}

    private record RoomMeasured(Exited exited, Optional<GpuRoomRule> room) implements Command {}

    private record Request(Order order) implements Command {}

    private record OutputLine(String process, String line) implements Command {}

    private record Exited(String process, int slot, String exitReason) implements Command {}

    private record ModelCopied(String process, int slot, String recipe, Throwable failure) implements Command {}

    private record RequesterTerminated(String process) implements Command {}

    /** The state of a requested process, kept until its requester terminates. */
    private static final class ProcessState {
        private final ActorRef<EvalProtocol.Report> requester;
        private final int slot;
        private final Map<Long, String> results = new TreeMap<>();
        /** Null while its model is being copied. */
        private EvalProcess process;

        private Order assignment;
        private String metadata = "";
        private String failure = "";
        private Ended exitReport;

        ProcessState(Order first, int slot) {
            this.slot = slot;
            this.requester = first.replyTo();
            this.assignment = first;
        }

        void kill() {
            if (process != null) {
                process.kill();
            }
        }
    }

    private final int maxProcesses;
    private final boolean waitsForGpuMemory;
    private final Map<Integer, GpuRoomProbe> probes = new HashMap<>();
    private final Map<Integer, Set<String>> busyFor = new HashMap<>();
    private final Path log;
    private final RunCopies copies;
    /** For each slot, the run whose model was copied to this node for it. */
    private final Map<Integer, RunId> copiedModelBySlot = new HashMap<>();

    private final Path nodeDir;
    private final Map<String, ProcessState> processes = new HashMap<>();
    /** Slots whose process has not exited yet. This includes killed processes, which still hold memory. */
    private final BitSet occupiedSlots = new BitSet();
    /** Slots whose GPU a training run uses. Exclusive processes avoid them. */
    private final BitSet trainingSlots = new BitSet();

    /**
     * Creates the host.
     *
     * @param maxProcesses the maximum number of concurrent processes
     * @param node the node's data folder
     * @param waitsForGpuMemory whether a job waits if other programs have the GPU memory that it needs, instead of failing
     */
    public static Behavior<Command> create(int maxProcesses, Path node, boolean waitsForGpuMemory) {
        return Behaviors.setup(context -> new EvalHost(context, maxProcesses, node, waitsForGpuMemory));
    }

    private EvalHost(ActorContext<Command> context, int maxProcesses, Path node, boolean waitsForGpuMemory)
            throws IOException {
        super(context);
        this.nodeDir = node;
        this.waitsForGpuMemory = waitsForGpuMemory;
        this.copies = new RunCopies(context.getSystem(), node.resolve("reference-copies"), false);
        this.maxProcesses = maxProcesses;
        this.log = node.resolve("logs").resolve("evaluation.log");
        context.getSystem()
                .eventStream()
                .tell(new EventStream.Subscribe<>(
                        SlotUse.class, context.getSelf().narrow()));
        context.getSystem()
                .eventStream()
                .tell(new EventStream.Subscribe<>(
                        SlotBusy.class, context.getSelf().narrow()));
        context.getSystem()
                .receptionist()
                .tell(Receptionist.register(EvalProtocol.KEY, context.messageAdapter(Order.class, Request::new)));
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Request.class, this::onRequest)
                .onMessage(OutputLine.class, this::onOutputLine)
                .onMessage(ModelCopied.class, this::onModelCopied)
                .onMessage(SlotUse.class, this::onSlotUse)
                .onMessage(SlotBusy.class, this::onSlotBusy)
                .onMessage(Exited.class, this::onExited)
                .onMessage(RoomMeasured.class, this::onRoomMeasured)
                .onMessage(RequesterTerminated.class, this::onRequesterTerminated)
                .onSignal(PostStop.class, this::onPostStop)
                .build();
    }

    /** A run may claim the slot of an exclusive process. That process then moves to the slot that the run left free. */
    private Behavior<Command> onSlotUse(SlotUse use) {
        trainingSlots.set(use.slot(), use.trains());
        processes.forEach((name, state) -> {
            if (use.trains() && state.slot == use.slot() && state.assignment.exclusive() && state.exitReport == null) {
                state.exitReport = new Ended(name, Why.BUSY, "a run trains on its device");
                state.kill();
                state.requester.tell(state.exitReport);
            }
        });
        return this;
    }

    private Behavior<Command> onSlotBusy(SlotBusy busy) {
        busyFor.put(busy.slot(), busy.jobs());
        return this;
    }

    private Behavior<Command> onRequest(Request request) {
        Order assignment = request.order();
        ProcessState state = processes.get(assignment.process());
        if (state == null) {
            begin(assignment);
        } else if (state.exitReport != null) {
            state.requester.tell(state.exitReport);
        } else if (assignment.task().isEmpty()) {
            if (!state.metadata.isEmpty()) {
                state.requester.tell(new EvalProtocol.Ready(assignment.process(), state.metadata));
            }
        } else if (assignment.task().equals(state.assignment.task()) && assignment.to() == state.assignment.to()) {
            state.results.forEach((sample, line) -> {
                if (sample >= assignment.from()) {
                    state.requester.tell(new EvalProtocol.Answered(assignment.process(), sample, line));
                }
            });
        } else {
            state.assignment = assignment;
            state.results.clear();
            state.process.send(
                    EvalMain.line(new EvalMain.SampleRequest(assignment.task(), assignment.from(), assignment.to())));
        }
        return this;
    }

    private void begin(Order assignment) {
        String name = assignment.process();
        if (assignment.recipe().isEmpty()) {
            assignment.replyTo().tell(new Ended(name, Why.LOST, "its node restarted"));
            return;
        }
        Optional<ReferenceWork> reference;
        try {
            reference = ReferenceWork.parse(assignment.recipe());
        } catch (IOException e) {
            assignment.replyTo().tell(new Ended(name, Why.UNFIT, "its order cannot be read: " + e.getMessage()));
            return;
        }
        int slot = occupiedSlots.nextClearBit(0);
        while (((assignment.exclusive() || reference.isPresent()) && trainingSlots.get(slot))
                || (slot < maxProcesses
                        && !assignment.slots().isEmpty()
                        && !assignment.slots().contains(slot))
                || busyFor.getOrDefault(slot, Set.of()).contains(ProcessPool.jobOf(name))
                || new ExclusionMark(nodeDir, slot).isSet()) {
            slot = occupiedSlots.nextClearBit(slot + 1);
        }
        if (slot >= maxProcesses) {
            assignment
                    .replyTo()
                    .tell(new Ended(
                            name, Why.BUSY, "all " + maxProcesses + " devices of the node are busy or excluded"));
            return;
        }
        occupiedSlots.set(slot);
        processes.put(name, new ProcessState(assignment, slot));
        getContext().watchWith(assignment.replyTo(), new RequesterTerminated(name));
        if (reference.isEmpty() || assignment.replyTo().path().address().hasLocalScope()) {
            start(name, slot, assignment.recipe());
        } else {
            copyModel(name, slot, reference.get());
        }
    }

    private void copyModel(String name, int slot, ReferenceWork work) {
        RunId source = new RunId(work.source());
        copiedModelBySlot.put(slot, source);
        copies.retain(source, copyOwner(slot));
        getContext()
                .pipeToSelf(
                        copies.fetchModel(source)
                                .thenApply(copy -> work.withModel(copy).serialize()),
                        (recipe, failure) -> new ModelCopied(name, slot, recipe, failure));
    }

    private static WorkerId copyOwner(int slot) {
        return new WorkerId("scorer", slot);
    }

    private Behavior<Command> onModelCopied(ModelCopied copy) {
        if (copy.failure() != null) {
            return onExited(new Exited(
                    copy.process(),
                    copy.slot(),
                    "the reference model cannot be copied to its node: "
                            + Futures.message(Futures.cause(copy.failure()))));
        }
        if (processes.containsKey(copy.process())) {
            start(copy.process(), copy.slot(), copy.recipe());
        } else {
            freeSlot(copy.slot());
        }
        return this;
    }

    private void start(String name, int slot, String recipe) {
        ProcessState state = processes.get(name);
        ActorRef<Command> self = getContext().getSelf();
        try {
            state.process = EvalProcess.start(
                    new EvalMain.Begin(recipe, log.getParent().toString(), 0),
                    slot,
                    state.assignment.confined(),
                    log,
                    EvalProcess.SILENCE_LIMIT,
                    line -> self.tell(new OutputLine(name, line)),
                    exitReason -> self.tell(new Exited(name, slot, exitReason)));
        } catch (IOException e) {
            state.failure = "its process cannot be started: " + e.getMessage();
            self.tell(new Exited(name, slot, state.failure));
        }
    }

    private void freeSlot(int slot) {
        occupiedSlots.clear(slot);
        RunId source = copiedModelBySlot.remove(slot);
        if (source != null) {
            copies.release(source, copyOwner(slot));
        }
    }

    private Behavior<Command> onOutputLine(OutputLine output) {
        ProcessState state = processes.get(output.process());
        if (state == null) {
            return this;
        }
        String line = output.line();
        if (line.startsWith(EvalMain.METADATA_PREFIX)) {
            state.metadata = line.substring(EvalMain.METADATA_PREFIX.length());
            state.requester.tell(new EvalProtocol.Ready(output.process(), state.metadata));
        } else if (line.startsWith(EvalMain.FAILURE_PREFIX)) {
            state.failure = line.substring(EvalMain.FAILURE_PREFIX.length());
        } else if (line.startsWith(EvalMain.SAMPLE_PREFIX)) {
            int numberStart = EvalMain.SAMPLE_PREFIX.length();
            int separator = line.indexOf(' ', numberStart);
            long sample = Long.parseLong(line.substring(numberStart, separator));
            state.results.put(sample, line.substring(separator + 1));
            state.requester.tell(new EvalProtocol.Answered(output.process(), sample, state.results.get(sample)));
        }
        return this;
    }

    private Behavior<Command> onExited(Exited exited) {
        ProcessState state = processes.get(exited.process());
        if (!waitsForGpuMemory || state == null || !DeviceFault.isMemoryShortage(state.failure)) {
            return reportExit(exited);
        }
        getContext()
                .pipeToSelf(
                        probes.computeIfAbsent(exited.slot(), GpuRoomProbe::new).measure(),
                        (room, failure) -> new RoomMeasured(exited, room));
        return this;
    }

    /** A process that lacked memory because of other programs has found its slot busy, and has not failed. */
    private Behavior<Command> onRoomMeasured(RoomMeasured measured) {
        Exited exited = measured.exited();
        ProcessState state = processes.get(exited.process());
        RunId job = new RunId(ProcessPool.jobOf(exited.process()));
        measured.room().ifPresent(room -> {
            Reason busy = room.busyReason(job.value(), room.needAfterShortage());
            if (!busy.isEmpty() && state != null && state.exitReport == null) {
                getContext()
                        .getSystem()
                        .eventStream()
                        .tell(new EventStream.Publish<>(
                                new MemoryShortage(exited.slot(), job, room.needAfterShortage(), busy)));
                state.exitReport = new Ended(exited.process(), Why.BUSY, busy.english());
                state.requester.tell(state.exitReport);
            }
        });
        return reportExit(exited);
    }

    private Behavior<Command> reportExit(Exited exited) {
        freeSlot(exited.slot());
        ProcessState state = processes.get(exited.process());
        if (state != null && state.exitReport == null) {
            state.exitReport = state.failure.isEmpty()
                    ? new Ended(exited.process(), Why.LOST, exited.exitReason())
                    : new Ended(exited.process(), Why.UNFIT, state.failure);
            state.results.clear();
            state.requester.tell(state.exitReport);
        }
        return this;
    }

    private Behavior<Command> onRequesterTerminated(RequesterTerminated terminated) {
        processes.remove(terminated.process()).kill();
        return this;
    }

    private Behavior<Command> onPostStop(PostStop signal) {
        processes.values().forEach(ProcessState::kill);
        return this;
    }
}
