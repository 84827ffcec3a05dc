package org.steelworks.ops.node.process;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.PreRestart;
import org.apache.pekko.actor.typed.eventstream.EventStream;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.device.DeviceRecord;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.SlotClaim;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.jobs.eval.EvalHost;
import org.steelworks.ops.platform.health.ExclusionMark;
import org.steelworks.ops.transfer.copy.RunCopies;

/**
 * Owns one device slot of a node. {@link SlotProcess} keeps its process running, and {@link SlotRun} serves one run at
 * a time. This actor forwards messages to them. It registers the slot with the receptionist unless the slot is drained,
 * is excluded or has failed repeatedly.
 *
 * <p>Starting a process blocks briefly, so spawn this actor on the blocking dispatcher. When the actor stops, a running
 * process is handed to the next actor through {@link RetainedWorkers}. A restart of the actor kills the process.
 */
public final class WorkerActor extends AbstractBehavior<WorkerActor.Command> {
    private static final Duration DRAIN_RETRY_INTERVAL = Duration.ofMillis(250);

    public sealed interface Command
            permits Kill,
                    Restart,
                    Drain,
                    Exclude,
                    DrainAgain,
                    ToSlot,
                    FromProcess,
                    EvaluationShort,
                    GpuGate.Poll,
                    GpuGate.Measured,
                    DriverProbe.Answered,
                    DriverProbe.Failed,
                    DriverProbe.Overdue,
                    SlotProcess.Ended,
                    SlotProcess.Start,
                    SlotProcess.StartupTimeout,
                    SlotProcess.ReattachAgain,
                    SlotRun.EnterAgain,
                    SlotRun.Fetched,
                    SlotRun.Sent,
                    SlotRun.CoordinatorGone {}

    /** Kills the process, as a fault would. The process is then restarted. */
    public record Kill(Reason reason) implements Command {}

    /** Restarts the process, killing it first if it is running. Also retries a slot that was given up. */
    public record Restart() implements Command {}

    /** Drains the slot, so that it leaves its run and accepts no other, or makes it available again. */
    record Drain(boolean drained) implements Command {}

    /** Excludes the worker from all runs on an operator's request. A null exclusion lifts the mark. */
    record Exclude(Exclusion exclusion, ActorRef<WorkerControl.Answer> replyTo) implements Command {}

    private record ToSlot(SlotProtocol.ToSlot message) implements Command {}

    private record FromProcess(WorkerProtocol.FromWorker message) implements Command {}

    private record EvaluationShort(EvalHost.MemoryShortage shortage) implements Command {}

    private record DrainAgain() implements Command {}

    /** Receives the slot's status. */
    interface StatusListener {
        /** Called on the actor's thread after each change. Must not block. */
        void changed(SlotStatus status);
    }

    private final RetainedWorkers retainedWorkers;
    private final WorkerId worker;
    private final StatusListener listener;
    private final TimerScheduler<Command> timers;
    private final ActorRef<SlotProtocol.ToSlot> slot;
    private final SlotListings listings;
    private final SlotClaim claim;
    private final SlotProcess process;
    private final GpuGate gate;
    private final SlotRun run;
    private final ExclusionMark exclusionMark;
    private final DriverProbe driver;
    /** The scheduler, or null until it has asked for the slot's device. */
    private ActorRef<SlotProtocol.Inspected> inspector;

    /** Null until the driver has answered, like the kind. */
    private String gpu;

    private String sharedGpu;

    private DeviceKind kind;
    private boolean drained;
    /** Null unless the worker is excluded. */
    private Exclusion exclusion;

    static Behavior<Command> create(
            WorkerSettings settings,
            WorkerStreams streams,
            RetainedWorkers retainedWorkers,
            RunCopies copies,
            int slot,
            boolean drained,
            RestartSchedule schedule,
            Clock clock,
            StatusListener listener) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> new WorkerActor(
                context,
                settings,
                streams,
                retainedWorkers,
                copies,
                slot,
                drained,
                schedule,
                clock,
                listener,
                timers)));
    }

    private WorkerActor(
            ActorContext<Command> context,
            WorkerSettings settings,
            WorkerStreams streams,
            RetainedWorkers retainedWorkers,
            RunCopies copies,
            int slot,
            boolean drained,
            RestartSchedule schedule,
            Clock clock,
            StatusListener listener,
            TimerScheduler<Command> timers) {
        super(context);
        this.retainedWorkers = retainedWorkers;
        this.worker = new WorkerId(settings.node(), slot);
        this.drained = drained;
        this.exclusionMark = new ExclusionMark(settings.dir(), slot);
        this.exclusion = exclusionMark.read(clock.millis());
        this.listener = listener;
        this.timers = timers;
        this.slot = context.spawn(forwarding(context.getSelf(), ToSlot::new), "slot");
        ActorRef<WorkerProtocol.FromWorker> inbox =
                context.spawn(forwarding(context.getSelf(), FromProcess::new), "inbox");
        this.listings = new SlotListings(context.getSystem().receptionist(), this.slot);
        this.driver = new DriverProbe(context, timers, () -> DriverProbe.Answered.of(slot, settings.slots()));
        this.claim = new SlotClaim(worker, () -> gpu, () -> sharedGpu, this.slot, settings.runsMayMove());
        this.process = new SlotProcess(
                context, timers, worker, settings, streams, inbox, schedule, clock, new ProcessEvents());
        this.gate = new GpuGate(context, timers, worker, this.slot, settings.waitsForGpuMemory(), this::onBusyChanged);
        this.run = new SlotRun(context, timers, worker, process, claim, gate, copies, this::report);
        context.getSystem()
                .eventStream()
                .tell(new EventStream.Subscribe<>(
                        EvalHost.MemoryShortage.class,
                        context.messageAdapter(EvalHost.MemoryShortage.class, EvaluationShort::new)));
        driver.ask();
        RetainedWorkers.RetainedWorker keptProcess = retainedWorkers.take(slot);
        if (keptProcess == null) {
            process.start();
        } else {
            run.adopt(keptProcess);
            process.adopt(keptProcess);
        }
    }

    private static <T> Behavior<T> forwarding(ActorRef<Command> to, Function<T, Command> wrap) {
        return Behaviors.receiveMessage(message -> {
            to.tell(wrap.apply(message));
            return Behaviors.same();
        });
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(ToSlot.class, to -> handle(() -> onToSlot(to.message())))
                .onMessage(FromProcess.class, wrapper -> handle(() -> onFromProcess(wrapper.message())))
                .onMessage(SlotProcess.Ended.class, ended -> handle(() -> process.onEnded(ended)))
                .onMessage(SlotProcess.Start.class, start -> handle(process::start))
                .onMessage(SlotProcess.StartupTimeout.class, timeout -> handle(() -> process.onStartupTimeout(timeout)))
                .onMessage(SlotProcess.ReattachAgain.class, again -> handle(process::reattach))
                .onMessage(SlotRun.EnterAgain.class, again -> handle(run::onEnterAgain))
                .onMessage(SlotRun.Fetched.class, fetched -> handle(() -> run.onFetched(fetched)))
                .onMessage(SlotRun.Sent.class, sent -> handle(() -> run.onSent(sent)))
                .onMessage(SlotRun.CoordinatorGone.class, gone -> handle(() -> run.onCoordinatorGone(gone)))
                .onMessage(GpuGate.Poll.class, poll -> handle(gate::onPoll))
                .onMessage(GpuGate.Measured.class, measured -> handle(() -> gate.onMeasured(measured)))
                .onMessage(EvaluationShort.class, report -> handle(() -> gate.onShortage(report.shortage())))
                .onMessage(Kill.class, kill -> handle(() -> process.kill(kill.reason())))
                .onMessage(Restart.class, restart -> handle(this::onRestart))
                .onMessage(DriverProbe.Answered.class, answer -> handle(() -> onDriverAnswered(answer)))
                .onMessage(DriverProbe.Failed.class, failed -> {
                    throw new IllegalStateException("the device of worker " + worker + " is unknown", failed.cause());
                })
                .onMessage(DriverProbe.Overdue.class, overdue -> handle(this::onDriverOverdue))
                .onMessage(Drain.class, this::onDrain)
                .onMessage(Exclude.class, exclude -> handle(() -> onExclude(exclude)))
                .onMessage(DrainAgain.class, again -> continueDraining())
                .onSignal(PostStop.class, stop -> handle(() -> process.handOver(retainedWorkers, claim)))
                .onSignal(PreRestart.class, restart -> handle(process::terminate))
                .build();
    }

    private Behavior<Command> handle(Runnable action) {
        action.run();
        return this;
    }

    private void onToSlot(SlotProtocol.ToSlot message) {
        if (message instanceof SlotProtocol.Exclude recorded) {
            onExclusionRecorded(recorded);
            return;
        } else if (message instanceof SlotProtocol.Forget forget) {
            gate.forget(forget.run());
            return;
        } else if (message instanceof SlotProtocol.Inspect inspect) {
            inspector = inspect.replyTo();
            reportDevice();
            return;
        }
        boolean available = isInService() && hasDevice() && !process.hasFailed();
        if (!available && message instanceof SlotProtocol.Claim request) {
            claim.confirm(request);
        } else {
            run.onToSlot(message);
        }
    }

    private void onFromProcess(WorkerProtocol.FromWorker message) {
        process.recordActivity();
        if (message instanceof WorkerProtocol.Up up) {
            if (process.onUp(up)) {
                run.enterRun();
                report();
            }
        } else if (message instanceof WorkerProtocol.Counted counted) {
            process.onCounted(counted);
        } else {
            if (message instanceof WorkerProtocol.Offered offered && kind != null) {
                // The worker may reach a driver that the node could not query.
                setKind(kind.with(DeviceKind.of(offered.fingerprint().items())));
            }
            run.onFromProcess(message);
        }
    }

    private void setKind(DeviceKind next) {
        if (!next.equals(kind)) {
            kind = next;
            reportDevice();
        }
    }

    private void onRestart() {
        driver.ask();
        run.forgetGpuFaults();
        process.restart();
    }

    private void onDriverAnswered(DriverProbe.Answered answer) {
        driver.onAnswered();
        gpu = gpu == null ? answer.gpu() : gpu;
        sharedGpu = sharedGpu == null ? answer.sharedGpu() : sharedGpu;
        setKind(answer.kind());
        listings.add(SlotProtocol.ALL_KEY);
        applyServiceState();
    }

    /** A run that has the slot loses it, and continues on other workers. */
    private void onDriverOverdue() {
        driver.onOverdue();
        getContext().getLog().error("worker {}: {}", worker, driver.problem());
        listings.remove(SlotProtocol.KEY);
        report();
    }

    private boolean hasDevice() {
        return kind != null && driver.problem().isEmpty();
    }

    private void register() {
        if (isInService() && hasDevice()) {
            listings.add(SlotProtocol.KEY);
        }
    }

    private Behavior<Command> onDrain(Drain drain) {
        if (drain.drained() == drained) {
            return this;
        }
        drained = drain.drained();
        return applyServiceState();
    }

    private boolean isInService() {
        return !drained && exclusion == null;
    }

    private void onExclude(Exclude request) {
        try {
            exclusionMark.write(request.exclusion());
        } catch (IOException e) {
            request.replyTo()
                    .tell(new WorkerControl.Answer(
                            false, "node " + worker.node() + " cannot write to its folder: " + e.getMessage()));
            return;
        }
        setExclusion(request.exclusion());
        String effect = exclusion != null
                ? "leaves its run and takes no new one"
                : drained ? "is no longer excluded, but its node is still drained" : "is available for runs";
        request.replyTo().tell(new WorkerControl.Answer(true, "worker " + worker + " " + effect));
    }

    private void onExclusionRecorded(SlotProtocol.Exclude recorded) {
        if (!Objects.equals(exclusion, recorded.expected())) {
            reportDevice();
            return;
        }
        if (exclusion == null && recorded.next() != null) {
            getContext()
                    .getLog()
                    .warn(
                            "worker {} is excluded from all runs: {}",
                            worker,
                            recorded.next().reason());
        }
        try {
            exclusionMark.write(recorded.next());
        } catch (IOException e) {
            getContext()
                    .getLog()
                    .warn("the node cannot store the exclusion of worker {}; the cluster keeps it", worker, e);
        }
        setExclusion(recorded.next());
    }

    private void reportDevice() {
        if (inspector != null && kind != null) {
            inspector.tell(new SlotProtocol.Inspected(
                    slot, new DeviceRecord.Present(worker.toString(), gpu, exclusion), kind, gate.busyFor()));
        }
    }

    private void onBusyChanged() {
        reportDevice();
        report();
    }

    private void setExclusion(Exclusion next) {
        exclusion = next;
        reportDevice();
        report();
        applyServiceState();
    }

    private Behavior<Command> applyServiceState() {
        if (!isInService()) {
            return continueDraining();
        }
        if (!process.isGivenUp()) {
            register();
        }
        report();
        return this;
    }

    /** The slot stays registered until its run has released it. Otherwise the run would treat the worker as lost. */
    private Behavior<Command> continueDraining() {
        if (isInService()) {
            return this;
        }
        if (claim.askToLeave()) {
            timers.startSingleTimer(new DrainAgain(), DRAIN_RETRY_INTERVAL);
            return this;
        }
        if (claim.run() != null) {
            run.leave(drained ? "node " + worker.node() + " is drained" : "the worker is excluded");
        }
        listings.remove(SlotProtocol.KEY);
        report();
        return this;
    }

    private void report() {
        boolean inRun = claim.run() != null;
        SlotStatus.State idleState = drained
                ? SlotStatus.State.DRAINED
                : exclusion != null
                        ? SlotStatus.State.EXCLUDED
                        : gate.reason() != null ? SlotStatus.State.BUSY : SlotStatus.State.IDLE;
        SlotStatus status = process.status(
                inRun ? SlotStatus.State.IN_RUN : idleState,
                inRun ? claim.run().toString() : "",
                run.generation(),
                run.step(),
                Optional.ofNullable(inRun ? claim.setup() : null)
                        .map(RunSetup::train)
                        .map(TrainSpec::device)
                        .orElse(TrainSpec.Device.CPU),
                exclusion,
                gate.reason());
        listener.changed(driver.problem().isEmpty() ? status : status.failed(driver.problem()));
    }

    private final class ProcessEvents implements SlotProcess.Listener {
        @Override
        public void starting() {
            run.onProcessStarting();
        }

        @Override
        public void ended(WorkerProcess ended, int exitCode, Reason reason, boolean killed) {
            run.onProcessEnded(ended, exitCode, reason, killed);
        }

        @Override
        public void givenUp(boolean givenUp) {
            if (givenUp) {
                listings.remove(SlotProtocol.KEY);
                claim.clear();
            } else {
                register();
            }
        }

        @Override
        public void changed() {
            report();
        }
    }
}
