package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.javadsl.AbstractBehavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.Receive;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.steelworks.core.dispatch.WorkDispatcher;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.clean.actor.PrepareRound.Attempt;
import org.steelworks.data.clean.duplicates.SearchFolder;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.flow.FailureText;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.ProgressListener;
import org.steelworks.data.clean.flow.ProgressListener.EventType;
import org.steelworks.data.clean.flow.ProgressListener.NodeEvent;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitLedger;
import org.steelworks.data.read.unit.UnitStore;

/**
 * Coordinates one preprocessing job. It runs one {@link PrepareRound} after another, and then publishes the result. A
 * {@link WorkDispatcher} chooses the node of each attempt, and a {@link UnitRunner} starts it.
 *
 * <p>A unit gets up to {@value #MAX_ATTEMPTS} attempts. An attempt does not count if the node left, refused it or was
 * busy. An operator that cannot work ends the run at once.
 *
 * <p>A failed run ends once no unit is running in this process. Remote nodes abort their units themselves. Their late
 * writes are harmless, because the files are named after abandoned attempts.
 *
 * <p>Ledger writes block, so spawn this actor on the blocking dispatcher.
 */
final class PrepareCoordinator extends AbstractBehavior<PrepareCoordinator.Command> {
    static final int MAX_ATTEMPTS = 3;

    /** Two units overlap I/O with cleaning, and keep memory use at a few batches per thread. */
    static final int MAX_CONCURRENT_UNITS = 2;

    private static final Duration RETRY_AFTER = Duration.ofMillis(200);

    /** The pause after a refusal lets a shared file system catch up, yet picks up a manual fix soon. */
    private static final WorkDispatcher.Policy POLICY =
            new WorkDispatcher.Policy(MAX_ATTEMPTS, Duration.ofSeconds(1), Duration.ofSeconds(20));

    private static final String LOCAL_PROCESS = "own process";

    sealed interface Command
            permits Reported,
                    ChildStopped,
                    Hosts,
                    RetryHost,
                    Stop,
                    RetryUnit,
                    NextStage,
                    Written,
                    Published,
                    StepFailed {}

    /** Stops the run. Completed units are kept. */
    record Stop() implements Command {}

    private record Reported(UnitReport report) implements Command {}

    private record ChildStopped(String attempt) implements Command {}

    private record Hosts(Set<ActorRef<UnitHost.Command>> reachable) implements Command {}

    private record RetryHost(String host) implements Command {}

    private record RetryUnit(PrepareRound round, int unit) implements Command {}

    /** @param missing the tasks of the next stage that are not done; empty if the search is complete */
    private record NextStage(List<SearchStage> stages, List<SearchTask> missing) implements Command {}

    private record Written(int units) implements Command {}

    private record Published(PrepareReport report) implements Command {}

    private record StepFailed(Throwable cause) implements Command {}

    /**
     * The inputs and collaborators of a run.
     *
     * @param owner the ID under which this run owns the folder, unique among the plan's runs
     * @param end receives the report or the failure. Only the first call has an effect.
     */
    record Work(
            PreparePlan plan,
            UnitFolder folder,
            UnitStore store,
            UnitLedger ledger,
            String owner,
            UnitPlacement placement,
            PrepareSteps steps,
            ProgressListener listener,
            BiConsumer<PrepareReport, Throwable> end) {}

    private sealed interface State {}

    /** The units of a round are being assigned. */
    private record Dispatching(PrepareRound round) implements State {}

    /** A background thread is preparing the next round or publishing the result. No attempt is running. */
    private record AwaitingStep() implements State {}

    /** Nothing more starts. The run ends when its attempts or its background thread have ended. */
    private record Failing(PrepareFailure failure, boolean awaitsStep) implements State {}

    private final Work work;
    private final WorkDispatcher<String, Attempt> dispatcher;
    private final UnitNodes nodes = new UnitNodes();
    private final UnitRunner runner;
    private final Map<Attempt, ActorRef<?>> children = new HashMap<>();
    private final CleaningProgress progress;
    private State state;

    static Behavior<Command> create(Work work) {
        return Behaviors.setup(context -> new PrepareCoordinator(context, work));
    }

    private PrepareCoordinator(ActorContext<Command> context, Work work) {
        super(context);
        this.work = work;
        this.progress = new CleaningProgress(work.plan());
        this.dispatcher = new WorkDispatcher<>(work.owner(), POLICY, MAX_CONCURRENT_UNITS);
        Map<Integer, UnitLedger.Counts> completedUnits = work.ledger().completedUnits();
        this.state = new Dispatching(new PrepareRound.Cleaning(
                work,
                work.plan().units().stream()
                        .map(Unit::number)
                        .filter(unit -> !completedUnits.containsKey(unit))
                        .toList()));
        completedUnits.forEach(
                (unit, counts) -> progress.recordUnitDone(work.plan().units().get(unit), counts));
        UnitRunner.Parent parent =
                new UnitRunner.Parent(context.messageAdapter(UnitReport.class, Reported::new), this::spawn);
        if (work.placement() instanceof UnitPlacement.InProcess local) {
            this.runner = new UnitRunner.InProcess(work, local, parent);
            dispatcher.listNodes(List.of(LOCAL_PROCESS));
        } else {
            this.runner = new UnitRunner.OnDataNodes(work, (UnitPlacement.DataNodes) work.placement(), nodes, parent);
            context.getSystem()
                    .receptionist()
                    .tell(Receptionist.subscribe(
                            UnitHost.KEY,
                            context.messageAdapter(
                                    Receptionist.Listing.class,
                                    listing -> new Hosts(listing.getServiceInstances(UnitHost.KEY)))));
        }
        dispatch();
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Reported.class, this::onReported)
                .onMessage(ChildStopped.class, this::onChildStopped)
                .onMessage(Hosts.class, this::onHosts)
                .onMessage(RetryHost.class, this::onRetryHost)
                .onMessage(RetryUnit.class, this::onRetryUnit)
                .onMessage(NextStage.class, this::onNextStage)
                .onMessage(Written.class, this::onWritten)
                .onMessage(Published.class, this::onPublished)
                .onMessage(StepFailed.class, this::onStepFailed)
                .onMessage(Stop.class, this::onStop)
                .onSignal(PostStop.class, this::onPostStop)
                .build();
    }

    // ---- attempts

    private Behavior<Command> dispatch() {
        if (state instanceof Failing failing) {
            return endWhenIdle(failing);
        }
        if (!(state instanceof Dispatching dispatching)) {
            reportProgress();
            return this;
        }
        PrepareRound round = dispatching.round();
        dispatcher.assign(round.queuedCount(), round::nextAttempt).forEach(attempt -> round.start(attempt, runner));
        reportProgress();
        if (round.unfinishedCount() == 0) {
            step("the duplicate search cannot continue", () -> {
                List<SearchStage> stages = round.stages();
                return new NextStage(stages, SearchFolder.of(work.folder()).advance(stages));
            });
        }
        return this;
    }

    private void spawn(Attempt attempt, Behavior<?> behavior) {
        ActorRef<?> child = getContext().spawn(behavior, "unit-" + attempt.id());
        children.put(attempt, child);
        getContext().watchWith(child, new ChildStopped(attempt.id()));
    }

    private Behavior<Command> onReported(Reported reported) {
        UnitReport report = reported.report();
        return dispatcher
                .find(report.attempt())
                .map(attempt -> onReport(attempt, report))
                .orElse(this);
    }

    private Behavior<Command> onReport(Attempt attempt, UnitReport report) {
        if (report instanceof UnitReport.Read read) {
            progress.recordBytesRead(attempt.id(), work.plan().units().get(attempt.unit()), read.bytes());
            reportProgress();
            return this;
        }
        if (report instanceof UnitReport.Done done) {
            return onDone(attempt, done);
        }
        if (report instanceof UnitReport.Failed failed && failed.fatal()) {
            remove(attempt);
            return fail(failed.reason() + ". No document was dropped for it; remove the cause, then start again", null);
        }
        if (report instanceof UnitReport.Failed failed) {
            return onFailed(attempt, failed.reason());
        }
        return onReturned(attempt, (UnitReport.Returned) report);
    }

    private Behavior<Command> onChildStopped(ChildStopped stopped) {
        return dispatcher
                .find(stopped.attempt())
                .map(attempt -> onFailed(attempt, "its actor ended without a result, see the log"))
                .orElse(this);
    }

    private Behavior<Command> onDone(Attempt attempt, UnitReport.Done result) {
        if (runner.isRemote() && !attempt.round().outputExists(attempt.unit())) {
            return onFailed(
                    attempt,
                    "its output is not in " + work.folder().folder()
                            + " here; the output path must lead to the same files on all data nodes");
        }
        dispatcher.complete(attempt.id());
        release(attempt);
        try {
            attempt.round().complete(attempt.unit(), result.tally(), progress);
        } catch (IOException e) {
            return fail(
                    "the unit ledger in " + work.folder().folder() + " cannot be written (" + e
                            + "); free disk space or repair the disk, then start again: finished work is kept",
                    e);
        }
        return dispatch();
    }

    private Behavior<Command> onFailed(Attempt attempt, String reason) {
        remove(attempt);
        if (state instanceof Failing failing) {
            return endWhenIdle(failing);
        }
        Optional<String> changedModel = changedModel();
        if (changedModel.isPresent()) {
            return fail(changedModel.get(), null);
        }
        PrepareRound round = attempt.round();
        int unit = attempt.unit();
        WorkDispatcher.Failures failures = dispatcher.countFailure(unit);
        if (failures.isFinal()) {
            return fail(
                    round.describe(unit) + " failed " + failures.count() + " times: " + reason
                            + "; remove the cause, then start again: finished work is kept",
                    null);
        }
        getContext().getLog().warn("unit {} of {} failed and is tried again: {}", unit, round.origin(unit), reason);
        if (runner.isRemote()) {
            reportNodeEvent(
                    EventType.FAILED, attempt.node(), ReasonCode.UNIT_RETRIED.of(unit, round.origin(unit), reason));
        }
        schedule(RETRY_AFTER.multipliedBy(failures.count()), new RetryUnit(round, unit));
        return dispatch();
    }

    private Behavior<Command> onRetryUnit(RetryUnit message) {
        message.round().retry(message.unit());
        return dispatch();
    }

    private Behavior<Command> onReturned(Attempt attempt, UnitReport.Returned returned) {
        PrepareRound round = attempt.round();
        String host = attempt.node();
        if (returned.why() == UnitReport.Why.UNFIT) {
            Optional<String> changed = changedModel().or(() -> round.inputChange(attempt.unit()));
            if (changed.isPresent()) {
                return onFailed(attempt, changed.get());
            }
        }
        remove(attempt);
        round.requeue(attempt.unit());
        switch (returned.why()) {
            case BUSY -> {
                if (!round.adaptsLimits() || !dispatcher.markFull(host)) {
                    schedule(dispatcher.onBusy(host), new RetryHost(host));
                }
            }
            case UNFIT -> {
                // A node refuses each of its attempts, also after every pause, so report each reason only once.
                WorkDispatcher.Refusal refusal = dispatcher.onRefused(host, returned.reason());
                if (nodes.markReported(host, returned.reason())) {
                    reportNodeEvent(EventType.REFUSED, host, Reason.plain(returned.reason()));
                    reportMoved(attempt, ReasonCode.UNIT_REFUSED.of());
                }
                schedule(refusal.pause(), new RetryHost(host));
            }
            case LOST -> {
                dispatcher.pause(host);
                reportMoved(attempt, Reason.plain(returned.reason()));
            }
        }
        return dispatch();
    }

    /** Ends an attempt without a result. */
    private void remove(Attempt attempt) {
        dispatcher.remove(attempt.id());
        release(attempt);
    }

    private void release(Attempt attempt) {
        runner.release(attempt);
        progress.attemptEnded(attempt.id());
        ActorRef<?> child = children.remove(attempt);
        if (child != null) {
            getContext().unwatch(child);
        }
    }

    /** Checks the local model files. A change invalidates the finished work, so retrying would be pointless. */
    private Optional<String> changedModel() {
        return work.plan().spec().sets().stream()
                .map(set -> set.recipe().changedModel())
                .flatMap(Optional::stream)
                .findFirst();
    }

    private void schedule(Duration delay, Command command) {
        getContext().scheduleOnce(delay, getContext().getSelf(), command);
    }

    // ---- nodes

    private Behavior<Command> onHosts(Hosts hosts) {
        WorkDispatcher.Change<String> change = dispatcher.listNodes(nodes.update(hosts.reachable()));
        change.removed().forEach(host -> reportNodeEvent(EventType.LOST, host, ReasonCode.DATA_NODE_GONE.of()));
        change.added().forEach(host -> {
            // It may have returned a unit while it was not listed.
            dispatcher.resume(host);
            reportNodeEvent(EventType.JOINED, host, ReasonCode.DATA_NODE_READY.of());
        });
        return dispatch();
    }

    private Behavior<Command> onRetryHost(RetryHost message) {
        dispatcher.forgetRefusal(message.host());
        dispatcher.resume(message.host());
        return dispatch();
    }

    // ---- reporting

    private void reportProgress() {
        boolean blocked = state instanceof Dispatching dispatching
                && dispatching.round().queuedCount() > 0
                && dispatcher.isBlocked();
        Reason blockedReason = blocked ? nodes.waitReason(dispatcher.refusals()) : Reason.NONE;
        work.listener().progress(progress.snapshot(dispatcher.busyNodes(), blockedReason));
    }

    private void reportMoved(Attempt attempt, Reason reason) {
        Reason origin = attempt.round().origin(attempt.unit());
        reportNodeEvent(EventType.MOVED, attempt.node(), ReasonCode.UNIT_MOVED.of(attempt.unit(), origin, reason));
    }

    private void reportNodeEvent(EventType type, String host, Reason reason) {
        work.listener().node(new NodeEvent(type, UnitNodes.displayAddress(host), reason));
    }

    // ---- background steps

    private Behavior<Command> onNextStage(NextStage next) {
        if (state instanceof Failing failing) {
            return end(failing.failure());
        }
        if (next.missing().isEmpty()) {
            publish();
            return onWritten(new Written(0));
        }
        PrepareRound.Searching round = new PrepareRound.Searching(work, next.stages(), next.missing());
        state = new Dispatching(round);
        dispatcher.startRound(runner.tasksPerNode(round.stage()));
        round.recordProgress(progress);
        return dispatch();
    }

    private void publish() {
        ActorRef<Command> self = getContext().getSelf();
        step("the result cannot be published", () -> {
            PrepareReport report = work.steps()
                    .publish(work.plan(), work.folder(), work.store(), units -> self.tell(new Written(units)));
            work.folder().remove();
            return new Published(report);
        });
    }

    /** Runs a blocking task on a new thread. The run waits for the task before it ends. */
    private void step(String failureMessage, Futures.IoSupplier<Command> step) {
        state = new AwaitingStep();
        getContext().pipeToSelf(Futures.supply(task -> Daemons.start("prepare-step", task), step), (next, failure) -> {
            if (Futures.cause(failure) instanceof IOException e) {
                return new StepFailed(new PrepareFailure(
                        failureMessage + " in " + work.plan().spec().out() + " (" + e
                                + "); free disk space or repair the disk, then start again: finished work is kept",
                        e));
            }
            return failure == null ? next : new StepFailed(failure);
        });
    }

    private Behavior<Command> onWritten(Written written) {
        progress.recordPublishProgress(written.units());
        reportProgress();
        return this;
    }

    private Behavior<Command> onPublished(Published message) {
        work.end().accept(message.report(), null);
        return Behaviors.stopped();
    }

    private Behavior<Command> onStepFailed(StepFailed message) {
        return end(FailureText.cause(message.cause()));
    }

    // ---- failure

    private Behavior<Command> onStop(Stop message) {
        return fail("cleaning was stopped; start it again to resume", null);
    }

    /** The first failure is the one that the run reports. */
    private Behavior<Command> fail(String message, Throwable cause) {
        if (!(state instanceof Failing)) {
            state = new Failing(new PrepareFailure(message, cause), state instanceof AwaitingStep);
            runner.abortCleaning();
            runner.abortSearch();
            if (runner.isRemote()) {
                dispatcher.running().forEach(this::abandon);
            }
        }
        return dispatch();
    }

    private void abandon(Attempt attempt) {
        ActorRef<?> child = children.get(attempt);
        remove(attempt);
        getContext().stop(child);
    }

    private Behavior<Command> endWhenIdle(Failing failing) {
        return failing.awaitsStep() || !dispatcher.running().isEmpty() ? this : end(failing.failure());
    }

    private Behavior<Command> end(Throwable failure) {
        work.end().accept(null, failure);
        return Behaviors.stopped();
    }

    private Behavior<Command> onPostStop(PostStop signal) {
        runner.abortSearch();
        work.end()
                .accept(
                        null,
                        new PrepareFailure(
                                "cleaning ended because its actor system shut down; start it again to resume"));
        return this;
    }
}
