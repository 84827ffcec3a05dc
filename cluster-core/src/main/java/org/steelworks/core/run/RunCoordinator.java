package org.steelworks.core.run;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Futures;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.RunCaveat;

/**
 * Coordinates one run: claims worker slots, forms generations, records decisions and reports progress to the job
 * scheduler. It is not on the critical path of a step. A restarted coordinator reads the journal and queries the
 * workers without interrupting training.
 *
 * <p>Every decision that affects the run is journalled before it is announced. If the journal or storage fails, the
 * actor throws and its parent restarts it. After {@link RunUpdate.Finished}, {@link RunUpdate.Stopped} or
 * {@link RunUpdate.Failed}, it only releases workers and waits to be stopped.
 *
 * <p>States: opening storage → running (see {@link RunDriver}) → closing storage → done.
 */
public final class RunCoordinator extends EventSourcedBehavior<RunCoordinator.Command, RunEvent, RunState> {
    private static final Duration TICK = Duration.ofMillis(20);
    private static final String NAME_PREFIX = "run-";

    /**
     * The coordinator's messages. Other actors send {@link SchedulerCommand}, {@link DataChangePending}, {@link FeedMoved},
     * {@link ShardDamaged} and {@link GetStatus}.
     */
    public sealed interface Command {}

    /** A command from the job scheduler. */
    public record SchedulerCommand(RunCommand command) implements Command {}

    /** Requests the run's status. The reply is deferred until the run's files are open. */
    public record GetStatus(ActorRef<RunStatus> replyTo) implements Command {}

    /** A change to the training data is on disk and must be assigned the step at which it takes effect. */
    public record DataChangePending() implements Command {}

    /** The data loader has moved to another node. {@code reason} gives its new location and the cause. */
    public record FeedMoved(Reason reason) implements Command {}

    /** A corrupt data shard has been recorded in the run's files. */
    public record ShardDamaged(Reason reason) implements Command {}

    private record Begin() implements Command {}

    private record Opened(RunStorage.History history, Throwable failure) implements Command {}

    private record Slots(Set<ActorRef<ToSlot>> present) implements Command {}

    private record FaultySlots(Set<ActorRef<ToSlot>> faulty) implements Command {}

    private record SlotMessage(SlotProtocol.FromSlot message) implements Command {}

    record Recorded(RunStorage.Outcome outcome) implements Command {}

    record BaseFound(RunStorage.FoundBase found) implements Command {}

    record ChapterBegun(Chapter chapter, Reason reason) implements Command {}

    record DataChangeScheduled(DataPlace place, RunStorage.DataChangeSummary effect) implements Command {}

    record StorageFailed(String operation, Throwable failure) implements Command {}

    record FeedFailed(String reason) implements Command {}

    record StorageBlocked(Reason reason) implements Command {}

    record CheckpointStored(long step) implements Command {}

    record CheckpointPublished(long step) implements Command {}

    record CheckpointFailed(long step, Reason reason) implements Command {}

    private record Tick() implements Command {}

    private record Flush() implements Command {}

    private record Closed(Throwable failure) implements Command {}

    private final ActorContext<Command> context;
    private final TimerScheduler<Command> timers;
    private final RunAssignment assignment;
    private final RunStorage ports;
    private final RunFeed feed;
    private final ActorRef<RunUpdate> parent;
    private final Clock clock;
    private RunDriver driver;
    private RunUpdate finalUpdate;
    private boolean resultSent;

    private RunCoordinator(
            ActorContext<Command> context,
            TimerScheduler<Command> timers,
            RunAssignment assignment,
            RunStorage ports,
            RunFeed feed,
            ActorRef<RunUpdate> parent,
            Clock clock) {
        super(PersistenceId.ofUniqueId(NAME_PREFIX + assignment.setup().run()));
        this.context = context;
        this.timers = timers;
        this.assignment = assignment;
        this.ports = ports;
        this.feed = feed;
        this.parent = parent;
        this.clock = clock;
    }

    /** Creates the coordinator's behaviour. The actor system must have a persistence journal. */
    public static Behavior<Command> create(
            RunAssignment assignment, RunStorage ports, RunFeed feed, ActorRef<RunUpdate> parent, Clock clock) {
        return Behaviors.setup(context -> Behaviors.withTimers(
                timers -> new RunCoordinator(context, timers, assignment, ports, feed, parent, clock)));
    }

    /** Like {@link #create}, but accepts the job scheduler's commands directly. */
    public static Behavior<RunCommand> launch(
            RunAssignment assignment, RunStorage ports, RunFeed feed, ActorRef<RunUpdate> parent, Clock clock) {
        return Behaviors.transformMessages(
                RunCommand.class,
                create(assignment, ports, feed, parent, clock),
                commands -> commands.match(RunCommand.class, SchedulerCommand::new));
    }

    @Override
    public RunState emptyState() {
        return RunState.empty();
    }

    @Override
    public EventHandler<RunState, RunEvent> eventHandler() {
        return RunState::apply;
    }

    @Override
    public SignalHandler<RunState> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(
                        RecoveryCompleted.instance(), state -> context.getSelf().tell(new Begin()))
                .onSignal(PostStop.instance(), state -> closeQuietly())
                .onSignal(Terminated.class, (state, ended) -> {
                    throw new IllegalStateException("run " + run() + " lost its child actor "
                            + ended.getRef().path().name());
                })
                .build();
    }

    private void closeQuietly() {
        var unused = ports.close().exceptionally(failure -> {
            context.getLog().warn("closing the files of run {} failed: {}", run(), failure.toString());
            return null;
        });
    }

    @Override
    public CommandHandler<Command, RunEvent, RunState> commandHandler() {
        return newCommandHandlerBuilder()
                .forAnyState()
                .onCommand(Begin.class, this::onBegin)
                .onCommand(Opened.class, this::onOpened)
                .onCommand(Closed.class, this::onClosed)
                .onCommand(command -> driver == null && finalUpdate == null, (state, command) -> Effect()
                        .stash())
                .onCommand(command -> driver == null || finalUpdate != null, this::onAfterEnd)
                .onCommand(SchedulerCommand.class, this::onSchedulerCommand)
                .onCommand(GetStatus.class, (state, get) -> Effect().reply(get.replyTo(), driver.status()))
                .onCommand(Slots.class, (state, slots) -> process(() -> driver.onSlots(slots.present())))
                .onCommand(FaultySlots.class, (state, slots) -> process(() -> driver.onFaultySlots(slots.faulty())))
                .onCommand(
                        SlotMessage.class,
                        (state, slotMessage) -> process(() -> driver.onSlotMessage(slotMessage.message())))
                .onCommand(DataChangePending.class, (state, data) -> process(() -> driver.onDataChangePending()))
                .onCommand(FeedMoved.class, (state, moved) -> process(() -> driver.onFeedMoved(moved.reason())))
                .onCommand(
                        DataChangeScheduled.class,
                        (state, data) -> process(() -> driver.onDataChangeScheduled(data.place(), data.effect())))
                .onCommand(Recorded.class, (state, recorded) -> process(() -> driver.onRecorded(recorded.outcome())))
                .onCommand(
                        ChapterBegun.class,
                        (state, begun) -> process(() -> driver.onChapter(begun.chapter(), begun.reason())))
                .onCommand(BaseFound.class, (state, base) -> process(() -> driver.onBaseFound(base.found())))
                .onCommand(FeedFailed.class, (state, failed) -> process(() -> driver.onFeedFailed(failed.reason())))
                .onCommand(
                        ShardDamaged.class, (state, damaged) -> process(() -> driver.onShardDamaged(damaged.reason())))
                .onCommand(
                        StorageBlocked.class, (state, files) -> process(() -> driver.onStorageBlocked(files.reason())))
                .onCommand(CheckpointStored.class, (state, done) -> process(() -> driver.onStored(done.step())))
                .onCommand(CheckpointPublished.class, (state, done) -> process(() -> driver.onPublished(done.step())))
                .onCommand(
                        CheckpointFailed.class,
                        (state, failed) -> process(() -> driver.onPublishFailed(failed.step(), failed.reason())))
                .onCommand(Tick.class, (state, tick) -> process(() -> driver.onTick()))
                .onCommand(Flush.class, (state, flush) -> process(() -> {}))
                .onCommand(StorageFailed.class, this::onStorageFailed)
                .build();
    }

    // ---- start-up

    private Effect<RunEvent, RunState> onBegin(RunState state, Begin begin) {
        if (state.fence() > assignment.fence()) {
            finalUpdate = new RunUpdate.Failed(
                    0,
                    "run " + run() + " was taken over by a scheduler with fencing number " + state.fence()
                            + ", this one has " + assignment.fence());
            parent.tell(finalUpdate);
            resultSent = true;
            return Effect().none().thenUnstashAll();
        }
        List<RunEvent> events = new ArrayList<>();
        RunEvent.Ended ended = state.ended();
        if (ended != null
                && ended.completed()
                && ended.step() < assignment.plan().lastStep()) {
            // Only one stage of a fork's replay was completed, so the run resumes as it would after a stop.
            events.add(new RunEvent.Ended(assignment.fence(), ended.step(), false, ""));
        }
        events.add(new RunEvent.Started(assignment.fence(), clock.millis()));
        return Effect().persist(events).thenRun(newState -> {
            context.getLog()
                    .info(
                            "coordinator of run {} started with fencing number {}, generation {}",
                            run(),
                            newState.fence(),
                            newState.plan() == null
                                    ? 0
                                    : newState.plan().generation().number());
            context.pipeToSelf(ports.open(), Opened::new);
        });
    }

    private Effect<RunEvent, RunState> onOpened(RunState state, Opened opened) {
        if (opened.failure() != null) {
            finalUpdate = new RunUpdate.Failed(
                    0, "the files of run " + run() + " cannot be opened: " + message(opened.failure()));
            return Effect().none().thenRun(newState -> close()).thenUnstashAll();
        }
        long lastStep = assignment.plan().lastStep();
        if (state.ended() != null && state.ended().completed() && state.ended().step() >= lastStep) {
            finalUpdate = new RunUpdate.Finished(
                    state.ended().step(),
                    RunCaveat.of(state.plan(), opened.history().audits(), lastStep));
            return Effect().none().thenRun(newState -> close()).thenUnstashAll();
        }
        ActorRef<SlotProtocol.FromSlot> slots = context.messageAdapter(SlotProtocol.FromSlot.class, SlotMessage::new);
        ports.start(new CoordinatorHost(context));
        RunStorage.History history = state.complete(opened.history());
        if (!history.equals(opened.history())) {
            ports.storeAudits(history.audits());
        }
        driver = new RunDriver(assignment, state, history, ports, feed, parent, slots, context);
        ActorRef<Receptionist.Listing> listings = context.messageAdapter(
                Receptionist.Listing.class,
                listing -> listing.isForKey(SlotProtocol.KEY)
                        ? new Slots(listing.getAllServiceInstances(SlotProtocol.KEY))
                        : new FaultySlots(listing.getAllServiceInstances(SlotProtocol.FAULTY_KEY)));
        context.getSystem().receptionist().tell(Receptionist.subscribe(SlotProtocol.KEY, listings));
        context.getSystem().receptionist().tell(Receptionist.subscribe(SlotProtocol.FAULTY_KEY, listings));
        timers.startTimerWithFixedDelay(new Tick(), TICK);
        return Effect().none().thenUnstashAll();
    }

    // ---- running

    private Effect<RunEvent, RunState> onSchedulerCommand(RunState state, SchedulerCommand request) {
        if (request.command() instanceof RunCommand.Scale scale) {
            return process(() -> driver.onScale(scale));
        } else if (request.command() instanceof RunCommand.Pause) {
            return process(driver::onPause);
        }
        return process(request.command() instanceof RunCommand.Stop ? driver::onStop : driver::onSuspend);
    }

    private Effect<RunEvent, RunState> onStorageFailed(RunState state, StorageFailed failed) {
        throw new IllegalStateException(
                "run " + run() + ": " + failed.operation() + " failed: " + message(failed.failure()), failed.failure());
    }

    /** Passes an input to the driver, persists the resulting events, and only then runs their side effects. */
    private Effect<RunEvent, RunState> process(Runnable input) {
        input.run();
        driver.publishChanges();
        List<RunDriver.JournalWrite> writes = driver.takeJournalWrites();
        if (writes.isEmpty()) {
            return Effect().none();
        }
        List<RunEvent> events = new ArrayList<>();
        writes.forEach(write -> events.add(write.event()));
        return Effect().persist(events).thenRun(state -> {
            writes.forEach(write -> write.onDurable().run());
            driver.publishChanges();
            if (state.ended() != null) {
                finalUpdate = driver.result();
                close();
            } else if (driver.hasJournalWrites()) {
                context.getSelf().tell(new Flush());
            }
        });
    }

    // ---- shutdown

    private void close() {
        timers.cancelAll();
        context.pipeToSelf(ports.close(), (done, failure) -> new Closed(failure));
    }

    private Effect<RunEvent, RunState> onClosed(RunState state, Closed closed) {
        if (closed.failure() != null && !(finalUpdate instanceof RunUpdate.Failed)) {
            throw new IllegalStateException(
                    "run " + run() + ": closing its files failed: " + message(closed.failure()), closed.failure());
        }
        resultSent = true;
        parent.tell(finalUpdate);
        return Effect().none();
    }

    /**
     * Handles messages after the run has ended: releases slots that accept a claim late, and repeats the final result.
     */
    private Effect<RunEvent, RunState> onAfterEnd(RunState state, Command command) {
        if (command instanceof SlotMessage slotMessage
                && slotMessage.message() instanceof SlotProtocol.Claimed claimed) {
            claimed.slot().tell(new SlotProtocol.Release(run(), "the run has ended"));
        } else if (command instanceof SchedulerCommand && resultSent) {
            parent.tell(finalUpdate);
        } else if (command instanceof GetStatus get && driver != null) {
            get.replyTo().tell(driver.status());
        }
        return Effect().none();
    }

    private RunId run() {
        return assignment.setup().run();
    }

    private static String message(Throwable failure) {
        return Futures.message(Futures.cause(failure));
    }
}
