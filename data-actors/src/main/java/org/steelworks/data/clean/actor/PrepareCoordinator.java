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
import org.steelworks.data.clean.flow.ProgressListener.NodeNews;
import org.steelworks.data.clean.flow.ProgressListener.What;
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
 * <p>A unit gets up to {@value #ATTEMPTS} attempts. An attempt does not count if the node left, refused it or was busy.
 *
 * <p>A failed run ends once no unit is running in this process. Remote nodes abort their units themselves. Their late
 * writes are harmless, because the files are named after abandoned attempts.
 *
 * <p>Ledger writes block, so spawn this actor on the blocking dispatcher.
 */
final class PrepareCoordinator extends AbstractBehavior<PrepareCoordinator.Command> {
    static final int ATTEMPTS = 3;

    /** Two units overlap I/O with cleaning, and keep memory use at a few batches per thread. */
    static final int UNITS_AT_A_TIME = 2;

    private static final Duration RETRY_AFTER = Duration.ofMillis(200);
    private static final Duration BUSY = Duration.ofSeconds(1);

    /**
     * The delay before retrying a node that refused a unit. It lets a shared file system catch up, yet picks up a
     * manual fix soon.
     */
    private static final Duration UNFIT = Duration.ofSeconds(20);

    private static final String OWN_PROCESS = "own process";

    sealed interface Command
            permits Reported, ChildOver, Hosts, OpenAgain, Stop, TryAgain, NextStage, Written, Published, StepFailed {}

    /** Ends the run; units that are done stay done. */
    record Stop() implements Command {}

    private record Reported(UnitReport report) implements Command {}

    private record ChildOver(String attempt) implements Command {}

    private record Hosts(Set<ActorRef<UnitHost.Command>> reachable) implements Command {}

    private record OpenAgain(String place) implements Command {}

    private record TryAgain(int unit) implements Command {}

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
            UnitPlaces places,
            PrepareSteps steps,
            ProgressListener listener,
            BiConsumer<PrepareReport, Throwable> end) {}

    private final Work work;
    private final UnitTracker book;
    private final UnitNodes nodes = new UnitNodes();
    /** Runs units in this process. Null if data nodes run them. */
    private final PrepareFlow flow;

    private final ActorRef<UnitReport> reports;
    private final Map<String, ActorRef<?>> children = new HashMap<>();
    private final CleaningProgress progress;
    /** Aborts the search tasks of this process, by attempt. */
    private final Map<String, Runnable> searches = new HashMap<>();
    /** Null until the search is planned. */
    private List<SearchStage> stages;
    /** The stage whose tasks the tracker holds; null while it holds units. */
    private SearchStage stage;

    private int tasksDone;
    /** Whether a thread prepares the next stage or publishes. */
    private boolean inStep;

    private Optional<PrepareFailure> ending = Optional.empty();

    static Behavior<Command> create(Work work) {
        return Behaviors.setup(context -> new PrepareCoordinator(context, work));
    }

    private PrepareCoordinator(ActorContext<Command> context, Work work) {
        super(context);
        this.work = work;
        this.reports = context.messageAdapter(UnitReport.class, Reported::new);
        this.progress = new CleaningProgress(work.plan());
        Map<Integer, UnitLedger.Counts> earlier = work.ledger().done();
        this.book = new UnitTracker(
                work.owner(),
                work.plan().units().stream()
                        .map(Unit::number)
                        .filter(unit -> !earlier.containsKey(unit))
                        .toList(),
                UNITS_AT_A_TIME);
        earlier.forEach((unit, counts) -> progress.done(work.plan().units().get(unit), counts));
        if (work.places() instanceof UnitPlaces.OwnProcess own) {
            this.flow = new PrepareFlow(work.plan(), work.folder(), work.store(), own.cleaning(), own.nanoClock());
            book.open(OWN_PROCESS);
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
        handOut();
    }

    @Override
    public Receive<Command> createReceive() {
        return newReceiveBuilder()
                .onMessage(Reported.class, this::onReported)
                .onMessage(ChildOver.class, this::onChildOver)
                .onMessage(Hosts.class, this::onHosts)
                .onMessage(OpenAgain.class, this::onOpenAgain)
                .onMessage(TryAgain.class, this::onTryAgain)
                .onMessage(NextStage.class, this::onNextStage)
                .onMessage(Written.class, this::onWritten)
                .onMessage(Published.class, this::onPublished)
                .onMessage(StepFailed.class, this::onStepFailed)
                .onMessage(Stop.class, this::onStop)
                .onSignal(PostStop.class, this::onPostStop)
                .build();
    }

    private Behavior<Command> handOut() {
        if (ending.isPresent()) {
            return endWhenIdle();
        }
        book.deal().forEach(stage == null ? this::begin : this::beginSearch);
        tellProgress();
        if (book.isAllDone() && !inStep) {
            advance();
        }
        return this;
    }

    private void begin(UnitTracker.Deal deal) {
        Unit unit = work.plan().units().get(deal.unit());
        if (work.places() instanceof UnitPlaces.DataNodes remote) {
            send(deal, UnitOrder.of(work.plan(), work.folder(), remote.recipe(), unit, work.owner(), deal.attempt()));
        } else {
            spawn(deal, UnitActor.create(flow, unit, deal.attempt(), reports));
        }
    }

    private void beginSearch(UnitTracker.Deal deal) {
        SearchTask task = new SearchTask(stage, deal.unit());
        if (work.places() instanceof UnitPlaces.DataNodes remote) {
            send(deal, UnitOrder.of(work.plan(), work.folder(), remote.recipe(), task, work.owner(), deal.attempt()));
        } else {
            List<Deduplicator> deduplicators =
                    SearchGroup.deduplicators(work.plan()).get(stage.group());
            SearchWork search = new SearchWork(work.folder(), deduplicators, task, deal.attempt(), tasksPerPlace());
            searches.put(deal.attempt(), search.start(reports));
        }
    }

    /** A data node returns the tasks for which it has no thread. */
    private int tasksPerPlace() {
        int tasks = Math.min(SearchWork.MAX_CONCURRENT, stage.size());
        return flow == null ? tasks : Math.min(tasks, work.plan().spec().parallelism());
    }

    private void send(UnitTracker.Deal deal, UnitOrder order) {
        spawn(deal, RemoteUnit.create(nodes.host(deal.place()), order, reports));
    }

    private void spawn(UnitTracker.Deal deal, Behavior<?> attempt) {
        ActorRef<?> child = getContext().spawn(attempt, "unit-" + deal.attempt());
        children.put(deal.attempt(), child);
        getContext().watchWith(child, new ChildOver(deal.attempt()));
    }

    private Behavior<Command> onReported(Reported reported) {
        UnitReport report = reported.report();
        OptionalInt unit = book.unit(report.attempt());
        if (unit.isEmpty()) {
            return this;
        }
        if (report instanceof UnitReport.Read read) {
            progress.read(read.attempt(), work.plan().units().get(unit.getAsInt()), read.bytes());
            tellProgress();
            return this;
        }
        String place = book.place(report.attempt());
        if (report instanceof UnitReport.Done end) {
            return onDone(end, unit.getAsInt());
        }
        if (report instanceof UnitReport.Failed failed) {
            return onFailed(failed.attempt(), unit.getAsInt(), place, failed.reason());
        }
        return onReturned((UnitReport.Returned) report, unit.getAsInt(), place);
    }

    private Behavior<Command> onDone(UnitReport.Done end, int number) {
        if (flow == null && !isThere(number)) {
            return onFailed(
                    end.attempt(),
                    number,
                    book.place(end.attempt()),
                    "its output is not in " + work.folder().folder()
                            + " here; the output path must lead to the same files on all data nodes");
        }
        book.done(end.attempt());
        forget(end.attempt());
        if (stage != null) {
            return searched(tasksDone + 1);
        }
        try {
            work.ledger().append(number, end.tally());
        } catch (IOException e) {
            return fail(
                    "the unit ledger in " + work.folder().folder() + " cannot be written (" + e
                            + "); free disk space or repair the disk, then start again: finished work is kept",
                    e);
        }
        progress.done(work.plan().units().get(number), work.ledger().done().get(number));
        return handOut();
    }

    private boolean isThere(int number) {
        return stage == null
                ? SharedFiles.isThere(work.folder(), work.plan().units().get(number))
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

    private void forget(String attempt) {
        searches.remove(attempt);
        progress.over(attempt);
        ActorRef<?> child = children.remove(attempt);
        if (child != null) {
            getContext().unwatch(child);
        }
    }

    private void tellProgress() {
        Reason heldUp = book.isHeldUp() && book.working().isEmpty() ? nodes.obstacle() : Reason.NONE;
        work.listener().progress(progress.now((int) book.busyPlaces(), heldUp));
    }

    private Behavior<Command> onFailed(String attempt, int number, String place, String reason) {
        int failures = book.failed(attempt).orElseThrow();
        forget(attempt);
        if (ending.isPresent()) {
            return endWhenIdle();
        }
        Optional<String> changedModel = changedModel();
        if (changedModel.isPresent()) {
            return fail(changedModel.get(), null);
        }
        if (failures >= ATTEMPTS) {
            return fail(
                    describe(number) + " failed " + failures + " times: " + reason
                            + "; remove the cause, then start again: finished work is kept",
                    null);
        }
        getContext().getLog().warn("unit {} of {} failed and is tried again: {}", number, origin(number), reason);
        if (flow == null) {
            tell(What.FAILED, place, ReasonCode.UNIT_RETRIED.of(number, origin(number), reason));
        }
        getContext()
                .scheduleOnce(RETRY_AFTER.multipliedBy(failures), getContext().getSelf(), new TryAgain(number));
        return handOut();
    }

    private Behavior<Command> onReturned(UnitReport.Returned returned, int number, String place) {
        if (returned.why() == UnitReport.Why.UNFIT) {
            Optional<String> changed = changedModel()
                    .or(() -> stage == null ? changedHere(work.plan().units().get(number)) : Optional.empty());
            if (changed.isPresent()) {
                return onFailed(returned.attempt(), number, place, changed.get());
            }
        }
        book.returned(returned.attempt());
        forget(returned.attempt());
        if (stage != null && returned.why() == UnitReport.Why.BUSY && book.full(place)) {
            return handOut();
        }
        book.close(place);
        switch (returned.why()) {
            case BUSY -> later(BUSY, new OpenAgain(place));
            case UNFIT -> {
                // The node is retried repeatedly, so report each refusal only once.
                if (nodes.refused(place, returned.reason())) {
                    tell(What.REFUSED, place, Reason.plain(returned.reason()));
                    tellMoved(number, place, ReasonCode.UNIT_REFUSED.of());
                }
                later(UNFIT, new OpenAgain(place));
            }
            case LOST -> tellMoved(number, place, Reason.plain(returned.reason()));
        }
        return handOut();
    }

    /** Checks the local model files. A change invalidates the finished work, so retrying would be pointless. */
    private Optional<String> changedModel() {
        return work.plan().spec().sets().stream()
                .map(set -> set.recipe().changedModel())
                .flatMap(Optional::stream)
                .findFirst();
    }

    /** Checks the input file locally. If it has changed here too, the data node is not at fault. */
    private static Optional<String> changedHere(Unit unit) {
        try {
            return SharedFiles.difference(unit.file());
        } catch (IOException e) {
            return Optional.of("the input file " + unit.file().path() + " cannot be accessed: " + e);
        }
    }

    private void later(Duration pause, Command command) {
        getContext().scheduleOnce(pause, getContext().getSelf(), command);
    }

    private void tellMoved(int number, String place, Reason why) {
        tell(What.MOVED, place, ReasonCode.UNIT_MOVED.of(number, origin(number), why));
    }

    private void tell(What what, String place, Reason reason) {
        work.listener().node(new NodeNews(what, UnitNodes.name(place), reason));
    }

    private Behavior<Command> onChildOver(ChildOver over) {
        OptionalInt unit = book.unit(over.attempt());
        return unit.isEmpty()
                ? this
                : onFailed(
                        over.attempt(),
                        unit.getAsInt(),
                        book.place(over.attempt()),
                        "its actor ended without a result, see the log");
    }

    private Behavior<Command> onHosts(Hosts hosts) {
        UnitNodes.Change change = nodes.listed(hosts.reachable());
        change.vanished().forEach(place -> {
            book.close(place);
            tell(What.LOST, place, ReasonCode.DATA_NODE_GONE.of());
        });
        change.appeared().forEach(place -> {
            book.open(place);
            tell(What.JOINED, place, ReasonCode.DATA_NODE_READY.of());
        });
        return handOut();
    }

    private Behavior<Command> onOpenAgain(OpenAgain again) {
        nodes.forgiven(again.place());
        if (nodes.host(again.place()) != null) {
            book.open(again.place());
        }
        return handOut();
    }

    private Behavior<Command> onTryAgain(TryAgain message) {
        book.again(message.unit());
        return handOut();
    }

    private void advance() {
        List<SearchStage> known = stages;
        step("the duplicate search cannot continue", () -> {
            List<SearchStage> all =
                    known == null ? work.steps().planSearch(work.plan(), work.folder(), work.store()) : known;
            return new NextStage(all, SearchFolder.of(work.folder()).advance(all));
        });
    }

    private Behavior<Command> onNextStage(NextStage next) {
        inStep = false;
        stages = next.stages();
        if (ending.isPresent()) {
            return endWhenIdle();
        }
        if (next.missing().isEmpty()) {
            publish();
            return onWritten(new Written(0));
        }
        stage = next.missing().get(0).stage();
        book.next(next.missing().stream().map(SearchTask::number).toList(), tasksPerPlace());
        return searched(stage.size() - next.missing().size());
    }

    private Behavior<Command> searched(int tasks) {
        tasksDone = tasks;
        progress.searching(stages.indexOf(stage) + 1, stages.size(), tasksDone, stage.size());
        return handOut();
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

    /** Runs a step on a thread of its own. The run does not end before the step does. */
    private void step(String failed, Futures.Blocking<Command> step) {
        inStep = true;
        getContext().pipeToSelf(Futures.supply(task -> Daemons.start("prepare-step", task), step), (next, failure) -> {
            if (Futures.cause(failure) instanceof IOException e) {
                return new StepFailed(new PrepareFailure(
                        failed + " in " + work.plan().spec().out() + " (" + e
                                + "); free disk space or repair the disk, then start again: finished work is kept",
                        e));
            }
            return failure == null ? next : new StepFailed(failure);
        });
    }

    private Behavior<Command> onWritten(Written written) {
        progress.publishing(written.units());
        tellProgress();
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
        if (ending.isEmpty()) {
            ending = Optional.of(new PrepareFailure(message, cause));
            if (flow != null) {
                flow.abort();
                searches.values().forEach(Runnable::run);
            } else {
                book.working().forEach(this::giveUp);
            }
        }
        return endWhenIdle();
    }

    private void giveUp(String attempt) {
        ActorRef<?> child = children.get(attempt);
        book.returned(attempt);
        forget(attempt);
        getContext().stop(child);
    }

    private Behavior<Command> endWhenIdle() {
        if (!book.working().isEmpty() || inStep) {
            return this;
        }
        ending.ifPresent(failure -> work.end().accept(null, failure));
        return Behaviors.stopped();
    }

    private Behavior<Command> onPostStop(PostStop signal) {
        searches.values().forEach(Runnable::run);
        work.end()
                .accept(
                        null,
                        new PrepareFailure(
                                "cleaning ended because its actor system shut down; start it again to resume"));
        return this;
    }
}
