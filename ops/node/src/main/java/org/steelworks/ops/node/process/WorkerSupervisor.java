package org.steelworks.ops.node.process;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.SupervisorStrategy;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.eval.EvalHost;
import org.steelworks.ops.transfer.copy.RunCopies;

/**
 * Owns the worker slots of a node. Waits until the workers left over from the node's previous process have exited, and
 * then starts one {@link WorkerActor} per slot. When the supervisor stops, those actors stop too and leave their
 * processes in {@link RetainedWorkers}.
 *
 * <p>Writes the pid file and reads logs, so spawn it on the blocking dispatcher.
 */
public final class WorkerSupervisor extends AbstractBehavior<WorkerSupervisor.Command> {

    /** Workers normally exit within 1 s of their node. Leftover workers are killed after this timeout. */
    private static final Duration LEFTOVER_EXIT_TIMEOUT = Duration.ofSeconds(3);

    public static final String SLOT_ROLE = "worker slot";

    /** The name of a slot's actor, before the slot's number. */
    public static final String SLOT_NAME = "worker-";

    public sealed interface Command {}

    /** Kills a slot's process, as a fault would. The reply is false if the slot does not exist. */
    public record KillWorker(int slot, ActorRef<Boolean> replyTo) implements Command {}

    private record Changed(SlotStatus status) implements Command {}

    private record LeftoversExited(Throwable failure) implements Command {}

    private record KillLeftovers() implements Command {}

    private record ControlRequest(WorkerControl.Wish request) implements Command {}

    private final WorkerSettings settings;
    private final WorkerStreams streams;
    private final RetainedWorkers retainedWorkers;
    private final RestartSchedule schedule;
    private final Clock clock;
    private final Consumer<SlotStatus> statusListener;
    private final TimerScheduler<Command> timers;
    private final PidFile pids;
    private final List<ProcessHandle> leftovers = new ArrayList<>();
    private final Map<Integer, ActorRef<WorkerActor.Command>> slots = new HashMap<>();
    private final Map<Integer, SlotStatus> statuses = new HashMap<>();
    private final RunCopies copies;
    private final DrainMark drainMarker;
    private boolean drained;

    /**
     * Creates the supervisor.
     *
     * @param streams the stream allocator of the node's media driver
     * @param retainedWorkers supplies the processes of the previous actor system, and receives those of this one when it stops
     * @param clock the wall clock, which keeps incarnation numbers increasing across node restarts
     * @param statusListener receives every status change on the supervisor's thread, and must not block
     */
    public static Behavior<Command> create(
            WorkerSettings settings,
            WorkerStreams streams,
            RetainedWorkers retainedWorkers,
            Clock clock,
            Consumer<SlotStatus> statusListener) {
        return create(settings, streams, retainedWorkers, RestartSchedule.DEFAULT, clock, statusListener);
    }

    static Behavior<Command> create(
            WorkerSettings settings,
            WorkerStreams streams,
            RetainedWorkers retainedWorkers,
            RestartSchedule schedule,
            Clock clock,
            Consumer<SlotStatus> statusListener) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new WorkerSupervisor(
                context, settings, streams, retainedWorkers, schedule, clock, statusListener, timers)));
    }

    private WorkerSupervisor(
            ActorContext<Command> context,
            WorkerSettings settings,
            WorkerStreams streams,
            RetainedWorkers retainedWorkers,
            RestartSchedule schedule,
            Clock clock,
            Consumer<SlotStatus> statusListener,
            TimerScheduler<Command> timers)
            throws IOException {
        super(context);
        this.settings = settings;
        this.streams = streams;
        this.retainedWorkers = retainedWorkers;
        this.schedule = schedule;
        this.clock = clock;
        this.statusListener = statusListener;
        this.timers = timers;
        this.pids = new PidFile(settings.dir());
        pids.alive().stream()
                .filter(process -> !retainedWorkers.has(process.pid()))
                .forEach(leftovers::add);
        this.copies = new RunCopies(context.getSystem(), settings.dir().resolve("copies"), retainedWorkers.anyInRun());
        this.drainMarker = new DrainMark(settings.dir());
        this.drained = drainMarker.isSet();
        ActorRef<WorkerControl.Wish> controlAdapter =
                context.messageAdapter(WorkerControl.Wish.class, ControlRequest::new);
        context.getSystem()
                .receptionist()
                .tell(Receptionist.register(WorkerControl.key(settings.node()), controlAdapter));
        awaitLeftovers();
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(LeftoversExited.class, this::onLeftoversExited)
                .onMessage(KillLeftovers.class, this::onKillLeftovers)
                .onMessage(Changed.class, this::onChanged)
                .onMessage(KillWorker.class, this::onKillWorker)
                .onMessage(ControlRequest.class, this::onControlRequest)
                .build();
    }

    // ---- workers left over from the node's previous process

    private void awaitLeftovers() {
        if (!leftovers.isEmpty()) {
            getContext()
                    .getLog()
                    .info("waiting for {} workers left over from this node's previous process", leftovers.size());
        }
        CompletionStage<Void> gone = CompletableFuture.allOf(
                leftovers.stream().map(ProcessHandle::onExit).toArray(CompletableFuture[]::new));
        getContext().pipeToSelf(gone, (done, failure) -> new LeftoversExited(failure));
        timers.startSingleTimer(new KillLeftovers(), LEFTOVER_EXIT_TIMEOUT);
    }

    private Behavior<Command> onKillLeftovers(KillLeftovers timeout) {
        for (ProcessHandle process : leftovers) {
            if (process.isAlive()) {
                getContext()
                        .getLog()
                        .warn("worker pid {}, left over from this node's previous process, is killed", process.pid());
                process.destroyForcibly();
            }
        }
        return this;
    }

    private Behavior<Command> onLeftoversExited(LeftoversExited gone) {
        timers.cancelAll();
        leftovers.clear();
        for (int slot = 0; slot < settings.slots(); slot++) {
            slots.put(slot, spawn(slot));
        }
        return this;
    }

    private ActorRef<WorkerActor.Command> spawn(int slot) {
        ActorRef<Command> self = getContext().getSelf();
        Behavior<WorkerActor.Command> worker = Behaviors.supervise(ActorHealth.monitored(
                        SLOT_ROLE,
                        WorkerActor.create(
                                settings,
                                streams,
                                retainedWorkers,
                                copies,
                                slot,
                                drained,
                                schedule,
                                clock,
                                status -> self.tell(new Changed(status)))))
                .onFailure(SupervisorStrategy.restartWithBackoff(Duration.ofMillis(200), Duration.ofSeconds(10), 0));
        return getContext().spawn(worker, SLOT_NAME + slot, ActorHealth.blockingProps());
    }

    // ---- slots

    private Behavior<Command> onChanged(Changed changed) {
        SlotStatus status = changed.status();
        SlotStatus before = statuses.put(status.worker().slot(), status);
        if (status.pid() != 0 && (before == null || before.pid() != status.pid())) {
            try {
                pids.started(status.worker().slot(), status.pid());
            } catch (IOException e) {
                // A worker exits with its node even if it is not listed, so a full disk need not end the node.
                getContext()
                        .getLog()
                        .warn("worker {} is not listed in {}: {}", status.worker(), PidFile.FILE, e.toString());
            }
        }
        getContext()
                .getSystem()
                .eventStream()
                .tell(new EventStream.Publish<>(new EvalHost.SlotUse(
                        status.worker().slot(), !status.run().isEmpty())));
        statusListener.accept(status);
        return this;
    }

    private Behavior<Command> onKillWorker(KillWorker kill) {
        ActorRef<WorkerActor.Command> slot = slots.get(kill.slot());
        if (slot != null) {
            slot.tell(new WorkerActor.Kill(ReasonCode.KILLED_ON_REQUEST.of()));
        }
        kill.replyTo().tell(slot != null);
        return this;
    }

    // ---- operator requests

    private Behavior<Command> onControlRequest(ControlRequest message) {
        if (message.request() instanceof WorkerControl.Restart restart) {
            restart.replyTo().tell(restart(restart.worker()));
        } else if (message.request() instanceof WorkerControl.Drain drain) {
            drain.replyTo().tell(drain(drain.drained()));
        } else if (message.request() instanceof WorkerControl.Exclude request) {
            exclude(request);
        } else if (message.request() instanceof WorkerControl.ReadLog request) {
            request.replyTo().tell(readLog(request));
        } else if (message.request() instanceof WorkerControl.Leave leave) {
            setDrained(true);
            boolean allIdle =
                    statuses.values().stream().allMatch(status -> status.run().isEmpty());
            leave.replyTo()
                    .tell(new WorkerControl.Answer(
                            allIdle, allIdle ? "no worker is in a run" : "workers are still in runs"));
        }
        return this;
    }

    private WorkerControl.Answer restart(String worker) {
        ActorRef<WorkerActor.Command> slot = slots.get(WorkerId.parse(worker).slot());
        if (slot == null) {
            return noSuchWorker(worker);
        }
        slot.tell(new WorkerActor.Restart());
        return new WorkerControl.Answer(true, "worker " + worker + " is being restarted");
    }

    private void exclude(WorkerControl.Exclude request) {
        ActorRef<WorkerActor.Command> slot =
                slots.get(WorkerId.parse(request.worker()).slot());
        if (slot == null) {
            request.replyTo().tell(noSuchWorker(request.worker()));
            return;
        }
        Exclusion exclusion = request.reason() == null ? null : new Exclusion(request.reason(), false, clock.millis());
        slot.tell(new WorkerActor.Exclude(exclusion, request.replyTo()));
    }

    private WorkerControl.Answer readLog(WorkerControl.ReadLog request) {
        int slot = WorkerId.parse(request.worker()).slot();
        if (slot >= settings.slots()) {
            return noSuchWorker(request.worker());
        }
        try {
            return new WorkerControl.Answer(true, LogTail.page(settings.log(slot), Math.max(0, request.before())));
        } catch (IOException e) {
            return new WorkerControl.Answer(
                    false,
                    "node " + settings.node() + " cannot read the log " + e.getMessage()
                            + "; restarting the worker creates a missing log");
        }
    }

    private WorkerControl.Answer noSuchWorker(String worker) {
        return new WorkerControl.Answer(
                false,
                leftovers.isEmpty()
                        ? "node " + settings.node() + " has no worker " + worker + "; it has " + settings.slots()
                                + ", numbered from w0"
                        : "the workers of " + settings.node() + " start in a moment");
    }

    private WorkerControl.Answer drain(boolean shouldDrain) {
        String node = "node " + settings.node();
        try {
            drainMarker.set(shouldDrain);
        } catch (IOException e) {
            getContext().getLog().error("{} cannot record whether it is drained", node, e);
            return new WorkerControl.Answer(false, node + " cannot write to its folder: " + e.getMessage());
        }
        setDrained(shouldDrain);
        return new WorkerControl.Answer(
                true,
                shouldDrain
                        ? "the workers of " + node + " leave their runs and take no new ones"
                        : "the workers of " + node + " are available for runs");
    }

    private void setDrained(boolean shouldDrain) {
        drained = shouldDrain;
        slots.values().forEach(worker -> worker.tell(new WorkerActor.Drain(shouldDrain)));
    }
}
