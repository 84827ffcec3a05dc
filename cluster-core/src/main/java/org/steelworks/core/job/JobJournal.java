package org.steelworks.core.job;

import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.typed.PersistenceId;
import org.apache.pekko.persistence.typed.RecoveryCompleted;
import org.apache.pekko.persistence.typed.javadsl.CommandHandler;
import org.apache.pekko.persistence.typed.javadsl.Effect;
import org.apache.pekko.persistence.typed.javadsl.EventHandler;
import org.apache.pekko.persistence.typed.javadsl.EventSourcedBehavior;
import org.apache.pekko.persistence.typed.javadsl.SignalHandler;

/**
 * The job scheduler's persistent actor. It replays all job events, takes the next fencing token, and then handles one
 * {@link Persist} at a time. It throws as soon as the database fails, because the outcome of the last write is then
 * unknown. The next instance determines that outcome during replay.
 */
final class JobJournal extends EventSourcedBehavior<JobJournal.Command, JobEvent, JobJournal.Replay> {
    sealed interface Command {}

    /** Persists these events atomically; answered with {@link Persisted}. */
    record Persist(List<JobEvent> events) implements Command {}

    private record Begin() implements Command {}

    sealed interface Reply {}

    /**
     * The recovered job table, which the receiver now owns.
     *
     * @param inDoubtWriteCommitted whether the write with an unknown outcome was committed
     */
    record Opened(JobTable table, boolean inDoubtWriteCommitted) implements Reply {}

    record Persisted() implements Reply {}

    /** Another node's scheduler has written to the journal in the meantime, so this one is superseded. */
    record TakenOver(String node) implements Reply {}

    /**
     * The parameters for opening the journal.
     *
     * @param fence the scheduler's fencing token, or 0 at start-up
     * @param inDoubtEvents the events of a write with an unknown outcome, or empty
     * @param stopUnfinishedJobs whether jobs that have not ended become {@link JobState#STOPPED}
     */
    record OpenOptions(long fence, List<JobEvent> inDoubtEvents, boolean stopUnfinishedJobs) {}

    /** The state during journal replay. */
    static final class Replay {
        private final List<JobEvent> inDoubtEvents;
        private JobTable table = new JobTable();
        private boolean inDoubtWriteCommitted;

        private Replay(List<JobEvent> inDoubtEvents) {
            this.inDoubtEvents = inDoubtEvents;
        }

        private Replay apply(JobEvent event) {
            if (table != null) {
                table.apply(event);
                inDoubtWriteCommitted |=
                        !inDoubtEvents.isEmpty() && inDoubtEvents.get(0).equals(event);
            }
            return this;
        }

        private Opened handOver() {
            Opened opened = new Opened(table, inDoubtWriteCommitted);
            table = null;
            return opened;
        }
    }

    private final ActorContext<Command> context;
    private final OpenOptions options;
    private final ActorRef<Reply> owner;
    private final Clock clock;

    private JobJournal(ActorContext<Command> context, OpenOptions options, ActorRef<Reply> owner, Clock clock) {
        super(PersistenceId.ofUniqueId("job-scheduler"));
        this.context = context;
        this.options = options;
        this.owner = owner;
        this.clock = clock;
    }

    static Behavior<Command> create(OpenOptions options, ActorRef<Reply> owner, Clock clock) {
        return Behaviors.setup(context -> new JobJournal(context, options, owner, clock));
    }

    @Override
    public Replay emptyState() {
        return new Replay(options.inDoubtEvents());
    }

    @Override
    public EventHandler<Replay, JobEvent> eventHandler() {
        return Replay::apply;
    }

    @Override
    public SignalHandler<Replay> signalHandler() {
        return newSignalHandlerBuilder()
                .onSignal(RecoveryCompleted.instance(), replay -> context.getSelf()
                        .tell(new Begin()))
                .build();
    }

    @Override
    public CommandHandler<Command, JobEvent, Replay> commandHandler() {
        return newCommandHandlerBuilder()
                .forAnyState()
                .onCommand(Begin.class, this::onBegin)
                .onCommand(Persist.class, (replay, request) -> Effect()
                        .persist(request.events())
                        .thenRun(state -> owner.tell(new Persisted())))
                .build();
    }

    private Effect<JobEvent, Replay> onBegin(Replay replay, Begin begin) {
        String node = context.getSystem().address().toString();
        JobTable table = replay.table;
        if (options.fence() > 0
                && table.fence() > options.fence()
                && !table.schedulerAddress().equals(node)) {
            owner.tell(new TakenOver(table.schedulerAddress()));
            return Effect().none();
        }
        long fence = table.fence() + 1;
        List<JobEvent> events = new ArrayList<>();
        events.add(new JobEvent.SchedulerStarted(fence, clock.millis(), node, true));
        if (options.stopUnfinishedJobs()) {
            table.all().stream()
                    .filter(job -> !job.state().ended())
                    .forEach(job -> events.add(new JobEvent.Interrupted(
                            fence, clock.millis(), job.id().value())));
        }
        return Effect().persist(events).thenRun(state -> owner.tell(state.handOver()));
    }
}
