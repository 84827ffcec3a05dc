package org.steelworks.ops.node.process;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.core.device.Exclusion;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.SlotClaim;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.node.process.WorkerActor.Command;

/**
 * Keeps the process of one slot running. Used on the thread of the slot's actor.
 *
 * <p>States: STARTING → up → BACKOFF (after an exit) → STARTING …, or FAILED after repeated identical startup failures.
 * A failed slot is retried occasionally, and on request.
 */
final class SlotProcess {
    private static final Duration REATTACH_INTERVAL = Duration.ofMillis(250);
    private static final String REATTACH_TIMER = "reattach";
    private static final String STARTUP_TIMER = "up";
    private static final String START_TIMER = "start";

    record Ended(long incarnation, int exitCode) implements Command {}

    record Start() implements Command {}

    /** @param before the process's demand when the timer was set */
    record StartupTimeout(long incarnation, CpuDemand before) implements Command {}

    record ReattachAgain() implements Command {}

    /** Receives the process's lifecycle events. */
    interface Listener {
        void starting();

        /** @param killed whether the slot itself killed the process */
        void ended(WorkerProcess ended, int exitCode, Reason reason, boolean killed);

        /** Called when the slot is marked failed after repeated startup failures, and when it recovers. */
        void givenUp(boolean givenUp);

        void changed();
    }

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final WorkerId worker;
    private final WorkerSettings settings;
    private final WorkerStreams streams;
    private final ActorRef<WorkerProtocol.FromWorker> inbox;
    private final RestartSchedule schedule;
    private final Clock clock;
    private final Listener listener;
    private WorkerProcess process;
    private ActorRef<WorkerProtocol.ToWorker> processRef;
    /** Serialized path of the process's actor, or null until the process has first been up. */
    private String processActorPath;

    private SlotStatus.State state = SlotStatus.State.STARTING;
    private RestartSchedule.History history = RestartSchedule.History.NONE;
    private long incarnation;
    private int starts;
    private Reason killReason = Reason.NONE;
    private Reason lastFailure = Reason.NONE;
    private Instant lastProgress;
    /**
     * Whether startup has failed repeatedly. The slot then stays FAILED and deregistered until a retried process is up.
     */
    private boolean givenUp;

    private long staleFrames;
    private long nativeArrays;

    SlotProcess(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            WorkerId worker,
            WorkerSettings settings,
            WorkerStreams streams,
            ActorRef<WorkerProtocol.FromWorker> inbox,
            RestartSchedule schedule,
            Clock clock,
            Listener listener) {
        this.context = context;
        this.timers = timers;
        this.worker = worker;
        this.settings = settings;
        this.streams = streams;
        this.inbox = inbox;
        this.schedule = schedule;
        this.clock = clock;
        this.listener = listener;
    }

    /** Returns the member ID of the latest process, which may have exited. */
    Member member() {
        return new Member(worker, incarnation);
    }

    boolean isRunning(Member member) {
        return process != null && member.incarnation() == incarnation;
    }

    boolean isUp() {
        return processRef != null;
    }

    /** Whether the process has been up, perhaps only under the slot's previous actor. */
    boolean wasUp() {
        return processActorPath != null;
    }

    boolean isGivenUp() {
        return givenUp;
    }

    /** Sends a message to the process, which must be up. */
    void tell(WorkerProtocol.ToWorker message) {
        processRef.tell(message);
    }

    void recordActivity() {
        lastProgress = clock.instant();
    }

    void recordFailure(Reason reason) {
        lastFailure = reason;
    }

    void start() {
        incarnation = Math.max(incarnation + 1, clock.millis());
        killReason = Reason.NONE;
        staleFrames = 0;
        nativeArrays = 0;
        listener.starting();
        try {
            String nodeActor = ActorRefResolver.get(context.getSystem()).toSerializationFormat(inbox);
            process = WorkerProcess.start(
                    settings, worker, incarnation, streams.next(worker.slot()), nodeActor, System.nanoTime());
        } catch (IOException e) {
            process = null;
            String advice = ProcessLimits.advice(e);
            String reason = advice.isEmpty() ? String.valueOf(e.getMessage()) : advice;
            scheduleRestart(
                    new RestartSchedule.Exit("its process cannot be started: " + reason, false, 0),
                    ReasonCode.PROCESS_NOT_STARTED.of(reason));
            return;
        }
        starts++;
        watchProcess();
        context.getLog().info("worker {} starts as pid {}, incarnation {}", worker, process.pid(), incarnation);
        transitionTo(givenUp ? SlotStatus.State.FAILED : SlotStatus.State.STARTING);
    }

    private void watchProcess() {
        long watchedIncarnation = incarnation;
        context.pipeToSelf(
                process.onExit(), (code, failure) -> new Ended(watchedIncarnation, failure == null ? code : -1));
        awaitStartup(CpuDemand.of(process.pid()));
    }

    private void awaitStartup(CpuDemand demand) {
        timers.startSingleTimer(
                STARTUP_TIMER, new StartupTimeout(incarnation, demand), Duration.ofMillis(schedule.startupIdleMs()));
    }

    void adopt(RetainedWorkers.RetainedWorker kept) {
        process = kept.process();
        processActorPath = kept.actor();
        incarnation = process.incarnation();
        starts = kept.starts();
        watchProcess();
        context.getLog().info("worker {} keeps pid {} and its state", worker, process.pid());
        timers.startTimerWithFixedDelay(REATTACH_TIMER, new ReattachAgain(), Duration.ZERO, REATTACH_INTERVAL);
        listener.changed();
    }

    void reattach() {
        if (processRef != null || processActorPath == null) {
            timers.cancel(REATTACH_TIMER);
        } else {
            ActorRefResolver.get(context.getSystem())
                    .<WorkerProtocol.ToWorker>resolveActorRef(processActorPath)
                    .tell(new WorkerProtocol.Reattach(inbox));
        }
    }

    /** Returns whether the report came from this slot's process, and is not a repetition. */
    boolean onUp(WorkerProtocol.Up report) {
        if (process == null || report.pid() != process.pid()) {
            context.getLog()
                    .warn(
                            "worker {}: pid {} reports that it is up, but does not belong to this slot",
                            worker,
                            report.pid());
            return false;
        }
        if (isUp()) {
            return false;
        }
        processRef = report.worker();
        processActorPath = ActorRefResolver.get(context.getSystem()).toSerializationFormat(processRef);
        timers.cancel(STARTUP_TIMER);
        clearGivenUp();
        return true;
    }

    void onCounted(WorkerProtocol.Counted counted) {
        if (process != null && counted.pid() == process.pid()) {
            staleFrames = counted.staleFrames();
            nativeArrays = counted.nativeArrays();
            listener.changed();
        }
    }

    void onStartupTimeout(StartupTimeout timeout) {
        if (process == null || process.incarnation() != timeout.incarnation() || processRef != null) {
            return;
        }
        Duration interval = Duration.ofMillis(schedule.startupIdleMs());
        CpuDemand demand = CpuDemand.of(process.pid());
        if (demand.isStillStarting(timeout.before(), interval.toNanos())) {
            context.getLog()
                    .warn("worker {} pid {} is still starting; this machine may be overloaded", worker, process.pid());
            awaitStartup(demand);
        } else {
            kill(ReasonCode.NOT_UP.of(interval.toSeconds()));
        }
    }

    void kill(Reason reason) {
        if (process != null) {
            context.getLog().warn("worker {} pid {} is killed: {}", worker, process.pid(), reason);
            killReason = reason;
            process.kill();
        }
    }

    void onEnded(Ended ended) {
        if (process == null || process.incarnation() != ended.incarnation()) {
            return;
        }
        timers.cancel(STARTUP_TIMER);
        if (ended.exitCode() == WorkerProcess.EXIT_RESTART && wasUp()) {
            // The process is not a member of any run, so no training state is lost.
            context.getLog().info("worker {} restarts to load another build of libtorch or to release its GPU", worker);
            processRef = null;
            processActorPath = null;
            start();
            return;
        }
        boolean wasUp = wasUp();
        Reason reason = process.describe(ended.exitCode(), killReason);
        long uptimeMs = process.uptimeMs(System.nanoTime());
        listener.ended(process, ended.exitCode(), reason, !killReason.isEmpty());
        process = null;
        processRef = null;
        processActorPath = null;
        String kind = killReason.isEmpty() ? WorkerProcess.failureSignature(ended.exitCode()) : killReason.english();
        scheduleRestart(new RestartSchedule.Exit(kind, wasUp, uptimeMs), reason);
    }

    private void scheduleRestart(RestartSchedule.Exit exit, Reason reason) {
        RestartSchedule.Decision decision = schedule.decide(history, exit);
        history = decision.history();
        lastFailure = decision.restart()
                ? reason.withDetail(ReasonCode.PROCESS_RESTARTS.of(decision.delayMs()))
                : ReasonCode.GIVEN_UP.of(history.identicalFailures(), reason);
        if (decision.restart()) {
            context.getLog().warn("worker {}: {}", worker, lastFailure);
            timers.startSingleTimer(START_TIMER, new Start(), Duration.ofMillis(decision.delayMs()));
            transitionTo(givenUp ? SlotStatus.State.FAILED : SlotStatus.State.BACKOFF);
        } else {
            context.getLog().error("worker {}: {}", worker, lastFailure);
            givenUp = true;
            listener.givenUp(true);
            timers.startSingleTimer(START_TIMER, new Start(), Duration.ofMillis(decision.delayMs()));
            transitionTo(SlotStatus.State.FAILED);
        }
    }

    void restart() {
        history = RestartSchedule.History.NONE;
        clearGivenUp();
        if (process != null) {
            kill(ReasonCode.KILLED_ON_REQUEST.of());
            return;
        }
        timers.cancel(START_TIMER);
        start();
    }

    /** Makes a slot that was given up available to runs again. */
    private void clearGivenUp() {
        if (givenUp) {
            givenUp = false;
            listener.givenUp(false);
        }
    }

    /**
     * Hands a running process over to the slot's next actor. Kills the process instead if it was never up or is being
     * killed.
     */
    void handOver(RetainedWorkers kept, SlotClaim claim) {
        if (processActorPath == null || !killReason.isEmpty()) {
            terminate();
            return;
        }
        kept.keep(
                worker.slot(),
                new RetainedWorkers.RetainedWorker(
                        process, processActorPath, starts, claim.setup(), claim.usesCopies()));
    }

    void terminate() {
        if (process != null) {
            process.kill();
        }
    }

    private void transitionTo(SlotStatus.State next) {
        state = next;
        listener.changed();
    }

    boolean hasFailed() {
        return processRef == null && state == SlotStatus.State.FAILED;
    }

    /** @param whenUp the slot's state if its process is up */
    SlotStatus status(
            SlotStatus.State whenUp,
            String run,
            long generation,
            long step,
            TrainSpec.Device device,
            Exclusion exclusion,
            Reason busy) {
        return new SlotStatus(
                worker,
                isUp() ? whenUp : state,
                process == null ? 0 : process.pid(),
                incarnation,
                Math.max(0, starts - 1),
                run,
                lastFailure,
                lastProgress,
                staleFrames,
                nativeArrays,
                generation,
                step,
                device,
                exclusion,
                busy);
    }
}
