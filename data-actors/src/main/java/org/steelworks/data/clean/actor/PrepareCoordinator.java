package org.steelworks.data.clean.actor;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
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
import org.steelworks.core.io.Daemons;
import org.steelworks.core.io.Futures;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.clean.Deduplicator;
import org.steelworks.data.clean.duplicates.SearchFolder;
import org.steelworks.data.clean.duplicates.SearchStage;
import org.steelworks.data.clean.duplicates.SearchTask;
import org.steelworks.data.clean.flow.FailureText;
import org.steelworks.data.clean.flow.PrepareFailure;
import org.steelworks.data.clean.flow.PrepareFlow;
import org.steelworks.data.clean.flow.PreparePlan;
import org.steelworks.data.clean.flow.PrepareReport;
import org.steelworks.data.clean.flow.ProgressListener;
import org.steelworks.data.clean.flow.ProgressListener.EventType;
import org.steelworks.data.clean.flow.ProgressListener.NodeEvent;
import org.steelworks.data.clean.flow.SearchGroup;
import org.steelworks.data.read.unit.Unit;
import org.steelworks.data.read.unit.UnitFolder;
import org.steelworks.data.read.unit.UnitLedger;
import org.steelworks.data.read.unit.UnitStore;
import org.steelworks.data.read.unit.UnitTracker;

/**
 * Coordinates one preprocessing job. It assigns the units to this process or to the available data nodes and records
 * their completion. It then assigns the tasks of the duplicate search, stage by stage, and publishes the result.
 *
 * <p>A unit gets up to {@value #MAX_ATTEMPTS} attempts. An attempt does not count if the node left, refused it or was busy. An operator that cannot work ends the run at once.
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
    private static final Duration BUSY_RETRY_DELAY = Duration.ofSeconds(1);

    /**
     * The delay before retrying a node that refused a unit. It lets a shared file system catch up, yet picks up a
     * manual fix soon.
     */
    private static final Duration REFUSAL_RETRY_DELAY = Duration.ofSeconds(20);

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

    private record RetryUnit(int unit) implements Command {}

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

    private final Work work;
    private final UnitTracker tracker;
    private final UnitNodes nodes = new UnitNodes();
    /** Runs units in this process. Null if data nodes run them. */
    private final PrepareFlow flow;

    private final ActorRef<UnitReport> reports;
    private final Map<String, ActorRef<?>> children = new HashMap<>();
    private final CleaningProgress progress;
    /** The abort callbacks of the search tasks running in this process, keyed by attempt. */
    private final Map<String, Runnable> searchAborters = new HashMap<>();
    /** Null until the search is planned. */
    private List<SearchStage> stages;
    /** The current stage of the duplicate search, or null while units are still being cleaned. */
    private SearchStage stage;

    private int tasksDone;
    /** Whether a background thread is preparing the next stage or publishing the result. */
    private boolean backgroundTaskRunning;

    private Optional<PrepareFailure> pendingFailure = Optional.empty();

    static Behavior<Command> create(Work work) {
        return Behaviors.setup(context -> new PrepareCoordinator(context, work));
    }

    private PrepareCoordinator(ActorContext<Command> context, Work work) {
        super(context);
        this.work = work;
        this.reports = context.messageAdapter(UnitReport.class, Reported::new);
        this.progress = new CleaningProgress(work.plan());
        Map<Integer, UnitLedger.Counts> completedUnits = work.ledger().completedUnits();
        this.tracker = new UnitTracker(
                work.owner(),
                work.plan().units().stream()
                        .map(Unit::number)
                        .filter(unit -> !completedUnits.containsKey(unit))
                        .toList(),
                MAX_CONCURRENT_UNITS);
        completedUnits.forEach(
                (unit, counts) -> progress.recordUnitDone(work.plan().units().get(unit), counts));
        if (work.placement() instanceof UnitPlacement.InProcess local) {
            this.flow = new PrepareFlow(work.plan(), work.folder(), work.store(), local.executor(), local.nanoClock());
            tracker.open(LOCAL_PROCESS);
        } else {
            this.flow = null;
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

    private Behavior<Command> dispatch() {
        if (pendingFailure.isPresent()) {
            return endWhenIdle();
        }
        tracker.assign().forEach(stage == null ? this::startUnit : this::beginSearch);
        reportProgress();
        if (tracker.isAllDone() && !backgroundTaskRunning) {
            advance();
        }
        return this;
    }

    private void startUnit(UnitTracker.Assignment assignment) {
        Unit unit = work.plan().units().get(assignment.unit());
        if (work.placement() instanceof UnitPlacement.DataNodes remote) {
            send(
                    assignment,
                    UnitOrder.of(
                            work.plan(), work.folder(), remote.recipe(), unit, work.owner(), assignment.attempt()));
        } else {
            spawn(assignment, UnitActor.create(flow, unit, assignment.attempt(), reports));
        }
    }

    private void beginSearch(UnitTracker.Assignment assignment) {
        SearchTask task = new SearchTask(stage, assignment.unit());
        if (work.placement() instanceof UnitPlacement.DataNodes remote) {
            send(
                    assignment,
                    UnitOrder.of(
                            work.plan(), work.folder(), remote.recipe(), task, work.owner(), assignment.attempt()));
        } else {
            List<Deduplicator> deduplicators =
                    SearchGroup.deduplicators(work.plan()).get(stage.group());
            SearchWork search =
                    new SearchWork(work.folder(), deduplicators, task, assignment.attempt(), tasksPerHost());
            searchAborters.put(assignment.attempt(), search.start(reports));
        }
    }

    /**
     * Returns the maximum number of concurrent search tasks per host. A data node without enough threads rejects the
     * excess tasks.
     */
    private int tasksPerHost() {
        int tasks = Math.min(SearchWork.MAX_CONCURRENT, stage.size());
        return flow == null ? tasks : Math.min(tasks, work.plan().spec().parallelism());
    }

    private void send(UnitTracker.Assignment assignment, UnitOrder order) {
        spawn(assignment, RemoteUnit.create(nodes.host(assignment.node()), order, reports));
    }

    private void spawn(UnitTracker.Assignment assignment, Behavior<?> attempt) {
        ActorRef<?> child = getContext().spawn(attempt, "unit-" + assignment.attempt());
        children.put(assignment.attempt(), child);
        getContext().watchWith(child, new ChildStopped(assignment.attempt()));
    }

    private Behavior<Command> onReported(Reported reported) {
        UnitReport report = reported.report();
        OptionalInt unit = tracker.unit(report.attempt());
        if (unit.isEmpty()) {
            return this;
        }
        if (report instanceof UnitReport.Read read) {
            progress.recordBytesRead(read.attempt(), work.plan().units().get(unit.getAsInt()), read.bytes());
            reportProgress();
            return this;
        }
        String host = tracker.node(report.attempt());
        if (report instanceof UnitReport.Done end) {
            return onDone(end, unit.getAsInt());
        }
        if (report instanceof UnitReport.Failed failed && failed.fatal()) {
            tracker.requeue(failed.attempt());
            removeAttempt(failed.attempt());
            return fail(failed.reason() + ". No document was dropped for it; remove the cause, then start again", null);
        }
        if (report instanceof UnitReport.Failed failed) {
            return onFailed(failed.attempt(), unit.getAsInt(), host, failed.reason());
        }
        return onReturned((UnitReport.Returned) report, unit.getAsInt(), host);
    }

    private Behavior<Command> onDone(UnitReport.Done result, int number) {
        if (flow == null && !outputExists(number)) {
            return onFailed(
                    result.attempt(),
                    number,
                    tracker.node(result.attempt()),
                    "its output is not in " + work.folder().folder()
                            + " here; the output path must lead to the same files on all data nodes");
        }
        tracker.markDone(result.attempt());
        removeAttempt(result.attempt());
        if (stage != null) {
            return onSearchProgress(tasksDone + 1);
        }
        try {
            work.ledger().append(number, result.tally());
        } catch (IOException e) {
            return fail(
                    "the unit ledger in " + work.folder().folder() + " cannot be written (" + e
                            + "); free disk space or repair the disk, then start again: finished work is kept",
                    e);
        }
        progress.recordUnitDone(
                work.plan().units().get(number), work.ledger().completedUnits().get(number));
        return dispatch();
    }

    private boolean outputExists(int number) {
        return stage == null
                ? SharedFiles.outputExists(work.folder(), work.plan().units().get(number))
                : SearchFolder.of(work.folder()).isDone(new SearchTask(stage, number));
    }

    /** The input file of a unit, or the stage of a search task. */
    private Reason origin(int number) {
        return stage == null
                ? Reason.plain(work.plan().units().get(number).file().path().toString())
                : ReasonCode.PREPARE_SEARCH_STAGE.of(stages.indexOf(stage) + 1);
    }

    private String describe(int number) {
        if (stage != null) {
            return "task " + number + " of " + origin(number) + " in "
                    + work.plan().spec().out();
        }
        Unit unit = work.plan().units().get(number);
        return "unit " + number + ", bytes " + unit.start() + " to " + unit.end() + " of " + origin(number) + ",";
    }

    private void removeAttempt(String attempt) {
        searchAborters.remove(attempt);
        progress.attemptEnded(attempt);
        ActorRef<?> child = children.remove(attempt);
        if (child != null) {
            getContext().unwatch(child);
        }
    }

    private void reportProgress() {
        Reason blockedReason =
                tracker.isBlocked() && tracker.runningAttempts().isEmpty() ? nodes.waitReason() : Reason.NONE;
        work.listener().progress(progress.snapshot((int) tracker.busyNodes(), blockedReason));
    }

    private Behavior<Command> onFailed(String attempt, int number, String host, String reason) {
        int failures = tracker.markFailed(attempt).orElseThrow();
        removeAttempt(attempt);
        if (pendingFailure.isPresent()) {
            return endWhenIdle();
        }
        Optional<String> changedModel = changedModel();
        if (changedModel.isPresent()) {
            return fail(changedModel.get(), null);
        }
        if (failures >= MAX_ATTEMPTS) {
            return fail(
                    describe(number) + " failed " + failures + " times: " + reason
                            + "; remove the cause, then start again: finished work is kept",
                    null);
        }
        getContext().getLog().warn("unit {} of {} failed and is tried again: {}", number, origin(number), reason);
        if (flow == null) {
            reportNodeEvent(EventType.FAILED, host, ReasonCode.UNIT_RETRIED.of(number, origin(number), reason));
        }
        getContext()
                .scheduleOnce(RETRY_AFTER.multipliedBy(failures), getContext().getSelf(), new RetryUnit(number));
        return dispatch();
    }

    private Behavior<Command> onReturned(UnitReport.Returned returned, int number, String host) {
        if (returned.why() == UnitReport.Why.UNFIT) {
            Optional<String> changed = changedModel()
                    .or(() -> stage == null
                            ? detectInputChange(work.plan().units().get(number))
                            : Optional.empty());
            if (changed.isPresent()) {
                return onFailed(returned.attempt(), number, host, changed.get());
            }
        }
        tracker.requeue(returned.attempt());
        removeAttempt(returned.attempt());
        if (stage != null && returned.why() == UnitReport.Why.BUSY && tracker.markFull(host)) {
            return dispatch();
        }
        tracker.close(host);
        switch (returned.why()) {
            case BUSY -> schedule(BUSY_RETRY_DELAY, new RetryHost(host));
            case UNFIT -> {
                // The node is retried repeatedly, so report each refusal only once.
                if (nodes.recordRefusal(host, returned.reason())) {
                    reportNodeEvent(EventType.REFUSED, host, Reason.plain(returned.reason()));
                    reportMoved(number, host, ReasonCode.UNIT_REFUSED.of());
                }
                schedule(REFUSAL_RETRY_DELAY, new RetryHost(host));
            }
            case LOST -> reportMoved(number, host, Reason.plain(returned.reason()));
        }
        return dispatch();
    }

    /** Checks the local model files. A change invalidates the finished work, so retrying would be pointless. */
    private Optional<String> changedModel() {
        return work.plan().spec().sets().stream()
                .map(set -> set.recipe().changedModel())
                .flatMap(Optional::stream)
                .findFirst();
    }

    /** Checks the input file locally. If it has changed here too, the data node is not at fault. */
    private static Optional<String> detectInputChange(Unit unit) {
        try {
            return SharedFiles.describeChange(unit.file());
        } catch (IOException e) {
            return Optional.of("the input file " + unit.file().path() + " cannot be accessed: " + e);
        }
    }

    private void schedule(Duration delay, Command command) {
        getContext().scheduleOnce(delay, getContext().getSelf(), command);
    }

    private void reportMoved(int number, String host, Reason reason) {
        reportNodeEvent(EventType.MOVED, host, ReasonCode.UNIT_MOVED.of(number, origin(number), reason));
    }

    private void reportNodeEvent(EventType type, String host, Reason reason) {
        work.listener().node(new NodeEvent(type, UnitNodes.displayAddress(host), reason));
    }

    private Behavior<Command> onChildStopped(ChildStopped stopped) {
        OptionalInt unit = tracker.unit(stopped.attempt());
        return unit.isEmpty()
                ? this
                : onFailed(
                        stopped.attempt(),
                        unit.getAsInt(),
                        tracker.node(stopped.attempt()),
                        "its actor ended without a result, see the log");
    }

    private Behavior<Command> onHosts(Hosts hosts) {
        UnitNodes.Change change = nodes.update(hosts.reachable());
        change.removed().forEach(host -> {
            tracker.close(host);
            reportNodeEvent(EventType.LOST, host, ReasonCode.DATA_NODE_GONE.of());
        });
        change.added().forEach(host -> {
            tracker.open(host);
            reportNodeEvent(EventType.JOINED, host, ReasonCode.DATA_NODE_READY.of());
        });
        return dispatch();
    }

    private Behavior<Command> onRetryHost(RetryHost message) {
        nodes.clearRefusal(message.host());
        if (nodes.host(message.host()) != null) {
            tracker.open(message.host());
        }
        return dispatch();
    }

    private Behavior<Command> onRetryUnit(RetryUnit message) {
        tracker.retry(message.unit());
        return dispatch();
    }

    private void advance() {
        List<SearchStage> plannedStages = stages;
        step("the duplicate search cannot continue", () -> {
            List<SearchStage> allStages = plannedStages == null
                    ? work.steps().planSearch(work.plan(), work.folder(), work.store())
                    : plannedStages;
            return new NextStage(allStages, SearchFolder.of(work.folder()).advance(allStages));
        });
    }

    private Behavior<Command> onNextStage(NextStage next) {
        backgroundTaskRunning = false;
        stages = next.stages();
        if (pendingFailure.isPresent()) {
            return endWhenIdle();
        }
        if (next.missing().isEmpty()) {
            publish();
            return onWritten(new Written(0));
        }
        stage = next.missing().get(0).stage();
        tracker.startRound(next.missing().stream().map(SearchTask::number).toList(), tasksPerHost());
        return onSearchProgress(stage.size() - next.missing().size());
    }

    private Behavior<Command> onSearchProgress(int tasks) {
        tasksDone = tasks;
        progress.recordSearchProgress(stages.indexOf(stage) + 1, stages.size(), tasksDone, stage.size());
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
        backgroundTaskRunning = true;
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
        work.end().accept(null, FailureText.cause(message.cause()));
        return Behaviors.stopped();
    }

    private Behavior<Command> onStop(Stop message) {
        return fail("cleaning was stopped; start it again to resume", null);
    }

    private Behavior<Command> fail(String message, Throwable cause) {
        if (pendingFailure.isEmpty()) {
            pendingFailure = Optional.of(new PrepareFailure(message, cause));
            if (flow != null) {
                flow.abort();
                searchAborters.values().forEach(Runnable::run);
            } else {
                tracker.runningAttempts().forEach(this::abandon);
            }
        }
        return endWhenIdle();
    }

    private void abandon(String attempt) {
        ActorRef<?> child = children.get(attempt);
        tracker.requeue(attempt);
        removeAttempt(attempt);
        getContext().stop(child);
    }

    private Behavior<Command> endWhenIdle() {
        if (!tracker.runningAttempts().isEmpty() || backgroundTaskRunning) {
            return this;
        }
        pendingFailure.ifPresent(failure -> work.end().accept(null, failure));
        return Behaviors.stopped();
    }

    private Behavior<Command> onPostStop(PostStop signal) {
        searchAborters.values().forEach(Runnable::run);
        work.end()
                .accept(
                        null,
                        new PrepareFailure(
                                "cleaning ended because its actor system shut down; start it again to resume"));
        return this;
    }
}
