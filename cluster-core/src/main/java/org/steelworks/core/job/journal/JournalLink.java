package org.steelworks.core.job.journal;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.jspecify.annotations.NullUnmarked;
import org.slf4j.LoggerFactory;
import org.steelworks.core.database.Database;
import org.steelworks.core.database.DatabaseErrorText;
import org.steelworks.core.database.JournalProbe;
import org.steelworks.core.job.JobAnswer;
import org.steelworks.core.job.JobEvent;
import org.steelworks.core.job.JobScheduler;
import org.steelworks.core.job.JobTable;
import org.steelworks.core.job.TableSnapshot;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.schedule.SnapshotSchedule;
import org.steelworks.core.witness.JournalMark;
import org.steelworks.core.witness.JournalSite;

/**
 * The job scheduler's connection to its journal, with one write in flight at a time. A failed journal is reopened with
 * exponential backoff, indefinitely. Reopening reveals whether the interrupted write was committed. The link runs in the
 * scheduler's actor, which passes it the journal's replies and the messages declared here.
 *
 * <p>Transitions: DOWN → OPENING ({@link #open}) → READY ({@link #onOpened}) → WRITING → READY ({@link #onPersisted}). A
 * failure or a takeover by another scheduler leads to DOWN.
 *
 * <p>An outage is separate from the state, and decides whether requests are refused. It begins with a failure, a takeover
 * or a slow write, and ends when the state next becomes READY.
 *
 * <p>Only PostgreSQL has health checks and a lease; see {@link JournalProbe#appliesTo}.
 */
@NullUnmarked
public final class JournalLink {
    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(200);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(3);
    private static final Duration TAKEOVER_RETRY_DELAY = Duration.ofSeconds(10);

    /**
     * The journal counts as unreliable for this long after it recovers, because runs notice an outage later than the
     * scheduler does.
     */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(30);

    /** Changes are still accepted for this many ticks of an outage. */
    private static final int GRACE_TICKS = 4;

    /** A write that takes this many ticks counts as an outage, so further changes are refused. */
    private static final int SLOW_WRITE_TICKS = 6;

    /**
     * After this many ticks, the requester is notified that the write's outcome is unknown. This happens sooner if the
     * write fails.
     */
    private static final int IN_DOUBT_TICKS = 16;

    /** An empty database gets its tables after this many checks, because a dump may be about to fill it. */
    private static final int CHECKS_BEFORE_CREATING = 5;
    /** The number of ticks between health checks, which renew the lease. Ticks count while the journal is open. */
    private static final int PROBE_TICKS = 10;

    /**
     * Events to persist.
     *
     * @param onCommit runs once they are committed
     * @param asked the request that caused them, or null
     * @param applied whether the table has them already, because they only repeat what was committed before
     */
    public record Write(List<JobEvent> events, Runnable onCommit, JobScheduler.Change asked, boolean applied) {
        public Write(List<JobEvent> events, Runnable onCommit, JobScheduler.Change asked) {
            this(events, onCommit, asked, false);
        }

        /** Returns a write that no request has caused, or empty if there are no events. */
        public static Optional<Write> ifAny(List<JobEvent> events, Runnable onCommit) {
            return events.isEmpty() ? Optional.empty() : Optional.of(new Write(events, onCommit, null));
        }
    }

    /** The backoff before the next attempt to open the journal has elapsed. */
    public record Reopen() implements JobScheduler.Internal {}

    /** The journal has been healthy for {@link #STABLE_AFTER}. */
    public record Stabilized() implements JobScheduler.Internal {}

    /** The result of a health check. The fault is empty if the database is healthy. */
    public record Probed(String fault, long latencyMs) implements JobScheduler.Internal {}

    /** The result of the check before the journal is opened. The fault is empty if it may be opened. */
    public record Checked(String fault) implements JobScheduler.Internal {}

    /** The result of a lease check: whether the lease of the scheduler that took over the journal has expired. */
    public record LeaseChecked(boolean leaseFree) implements JobScheduler.Internal {}

    private enum State {
        OPENING,
        READY,
        WRITING,
        DOWN
    }

    private final ActorContext<JobScheduler.Command> context;
    private final TimerScheduler<JobScheduler.Command> timers;
    private final Database database;
    private final Clock clock;
    private final ActorRef<JobJournal.Reply> answers;
    private final JournalSite site;
    /** See {@link JournalRecovery#hasCompared}. */
    private final BooleanSupplier hasCompared;

    private final SnapshotSchedule snapshots = new SnapshotSchedule();

    /** The child actor of the latest opening, or null before the first. */
    private ActorRef<JobJournal.Command> journal;

    private JobJournal.OpenOptions options;
    /** The committed state of the journal, or null before it has been opened. */
    private JournalMark mark;

    private long lastEvent;
    /** The first event that the next health check looks for. */
    private long uncheckedEvent;
    /** The last event that the health check in flight looks for. */
    private long probedEvent;

    private CompletableFuture<Void> pruning = CompletableFuture.completedFuture(null);
    private int checksWithoutTables;
    private long writeStartedMs;
    private long latencyMs = -1;
    private State state = State.DOWN;
    /** The write in flight, or null. After a failure it stays here, in doubt, until the journal has been reopened. */
    private Write write;

    private boolean requesterWaiting;
    private int writeTicks;
    private int outageTicks;
    private boolean probing;
    private int ticksUntilProbe = PROBE_TICKS;
    private int failuresSinceOpened;
    /** Counts the failures, including each failed opening. A slow write or a takeover does not count. */
    private int outages;

    private boolean stable = true;
    /** Whether another scheduler has taken the journal since this one last began to open it. */
    private boolean takenOver;

    private boolean leaseFree;
    private boolean inOutage;
    /** Whether the current outage is only a slow write, with no error so far. */
    private boolean slowWriteOnly;

    private Reason outageReason = Reason.NONE;
    /** When the current outage began, or else when the last one ended or this link was created. */
    private long sinceMs;

    public JournalLink(
            ActorContext<JobScheduler.Command> context,
            TimerScheduler<JobScheduler.Command> timers,
            Database database,
            JournalSite site,
            BooleanSupplier hasCompared,
            Clock clock,
            ActorRef<JobJournal.Reply> answers) {
        this.site = site;
        this.hasCompared = hasCompared;
        this.context = context;
        this.timers = timers;
        this.database = database;
        this.clock = clock;
        this.answers = answers;
        this.sinceMs = clock.millis();
    }

    /**
     * Whether the journal may be opened now. If another scheduler has taken it over, this one waits while the other
     * keeps renewing its lease. The other may belong to a different cluster, and the two would otherwise take the
     * journal from each other forever.
     */
    public boolean mayOpen() {
        if (!takenOver || leaseFree || !JournalProbe.appliesTo(database)) {
            return true;
        }
        context.pipeToSelf(
                CompletableFuture.supplyAsync(this::isLeaseFree, blockingExecutor()),
                (isLeaseFree, error) -> new LeaseChecked(error == null && isLeaseFree));
        return false;
    }

    private boolean isLeaseFree() {
        try {
            return JournalProbe.leaseHolder(database).isEmpty();
        } catch (SQLException e) {
            // The check is retried later.
            return false;
        }
    }

    public void onLeaseChecked(LeaseChecked answer) {
        leaseFree = answer.leaseFree();
        timers.startSingleTimer(new Reopen(), leaseFree ? Duration.ZERO : TAKEOVER_RETRY_DELAY);
    }

    private Executor blockingExecutor() {
        return context.getSystem().dispatchers().lookup(DispatcherSelector.blocking());
    }

    public void open() {
        state = State.OPENING;
        List<JobEvent> inDoubtEvents = write == null ? List.of() : write.events();
        options = new JobJournal.OpenOptions(takenOver ? null : mark, inDoubtEvents, Long.MAX_VALUE, site.nodeName());
        takenOver = false;
        leaseFree = false;
        if (!JournalProbe.appliesTo(database)) {
            spawn();
            return;
        }
        boolean createTables = checksWithoutTables >= CHECKS_BEFORE_CREATING;
        context.pipeToSelf(
                CompletableFuture.supplyAsync(
                        () -> JournalProbe.checkBeforeOpening(database, createTables), blockingExecutor()),
                (fault, error) -> new Checked(error == null ? fault : "cannot be queried: " + error.getMessage()));
    }

    public void onChecked(Checked checked) {
        checksWithoutTables = checked.fault().equals(JournalProbe.NO_TABLES) ? checksWithoutTables + 1 : 0;
        if (checked.fault().isEmpty()) {
            spawn();
        } else {
            state = State.DOWN;
            markOutage(ReasonCode.JOURNAL_FAULT.of(database.redactedUrl(), checked.fault()));
            reopenLater();
        }
    }

    private void spawn() {
        journal = context.spawnAnonymous(JobJournal.create(options, answers, clock));
        context.watch(journal);
    }

    public void onSnapshotDamaged(long older) {
        context.getLog().warn("The job journal's newest snapshot cannot be read, so the one before it is used");
        context.unwatch(journal);
        context.stop(journal);
        options = new JobJournal.OpenOptions(options.held(), options.inDoubtEvents(), older, options.nodeName());
        spawn();
    }

    /** Whether the journal is open, and no write is in flight. */
    public boolean isIdle() {
        return state == State.READY;
    }

    /** Whether the next write may begin. Only a recovery writes before the witnesses have been compared. */
    public boolean ready() {
        return isIdle() && hasCompared.getAsBoolean();
    }

    /** Whether the journal is closed, awaits comparison with the witnesses, or has not answered a write for a tick. */
    public boolean isStalled() {
        return state == State.WRITING ? writeTicks > 1 : !ready();
    }

    /** Whether changes are accepted. A change that arrives in the first moments of an outage waits for recovery. */
    public boolean accepting() {
        return !inOutage || outageTicks < GRACE_TICKS;
    }

    /** Returns why changes are refused, or an empty reason while they are accepted. */
    public Reason outageReason() {
        return accepting() ? Reason.NONE : outageReason;
    }

    public long sinceMs() {
        return sinceMs;
    }

    /** Returns the number of failures so far. Callers compare two readings to detect an outage in between. */
    public int outages() {
        return outages;
    }

    /** Whether the journal is up and has not failed recently. */
    public boolean stable() {
        return stable && state != State.DOWN;
    }

    public void write(Write next) {
        write(next, null);
    }

    private void write(Write next, TableSnapshot snapshot) {
        write = next;
        requesterWaiting = next.asked() != null;
        writeTicks = 0;
        writeStartedMs = clock.millis();
        state = State.WRITING;
        if (next.events().stream().anyMatch(JobEvent::deletesAJob)) {
            snapshots.onDeletion(writeStartedMs);
        }
        journal.tell(new JobJournal.Persist(next.events(), snapshot));
    }

    public boolean isSnapshotDue(JobTable table) {
        return snapshots.isDue(lastEvent, table.versions().size(), clock.millis());
    }

    public void writeSnapshot(JobTable table) {
        JobEvent.Alive event = new JobEvent.Alive(table.fence(), clock.millis());
        snapshots.onTried(lastEvent + 1, clock.millis());
        write(new Write(List.of(event), () -> {}, null), table.snapshot(event, lastEvent + 1));
    }

    /** Deletes what the older of the two snapshots covers. A failure leaves that to the next snapshot. */
    public void onSnapshotStored(long event, Set<String> deletedJobs) {
        long older = snapshots.onStored(event);
        uncheckedEvent = Math.max(uncheckedEvent, older + 1);
        pruning = pruning.thenRunAsync(
                () -> {
                    try {
                        site.prune(older, deletedJobs);
                    } catch (SQLException | RuntimeException e) {
                        LoggerFactory.getLogger(JobScheduler.class)
                                .warn("Old events stay in the job journal: {}", DatabaseErrorText.of(e));
                    }
                },
                blockingExecutor());
    }

    /** How long the last write or health check took, or -1 before the first. */
    public long latencyMs() {
        return latencyMs;
    }

    /** Marks the journal as open, and returns the write whose outcome was unknown, or null. */
    public Write onOpened(JobJournal.Opened opened) {
        failuresSinceOpened = 0;
        mark = opened.table().mark();
        lastEvent = opened.lastEvent();
        uncheckedEvent = lastEvent;
        probedEvent = lastEvent;
        boolean damaged = opened.hasGap() || options.maxSnapshot() < Long.MAX_VALUE;
        snapshots.onOpened(opened.snapshot(), damaged || opened.hasDeletion(), clock.millis());
        ticksUntilProbe = 1;
        if (outages > 0) {
            timers.startSingleTimer(new Stabilized(), STABLE_AFTER);
        }
        return completeWrite();
    }

    /** Applies the write in flight to the table, unless that was done beforehand, and returns it. */
    public Write onPersisted(long event, JobTable table) {
        lastEvent = event;
        latencyMs = clock.millis() - writeStartedMs;
        if (!write.applied()) {
            write.events().forEach(table::apply);
        }
        mark = table.mark();
        return completeWrite();
    }

    private Write completeWrite() {
        Write done = write;
        write = null;
        state = State.READY;
        if (inOutage) {
            inOutage = false;
            outageReason = Reason.NONE;
            sinceMs = clock.millis();
            context.getLog().info("The job journal accepts writes again");
        }
        return done;
    }

    public void onStabilized() {
        stable = true;
    }

    /** Whether the requester of the write in flight is still waiting for a reply. */
    public boolean isRequesterWaiting() {
        return requesterWaiting;
    }

    /**
     * Advances the timeouts. Call every half second.
     *
     * @return a request whose sender must now be notified that its outcome is unknown, or null
     */
    public JobScheduler.Change tick() {
        writeTicks++;
        outageTicks++;
        if (state == State.WRITING && writeTicks == SLOW_WRITE_TICKS) {
            markOutage(ReasonCode.JOURNAL_SILENT.of(database.redactedUrl()));
        }
        probe();
        boolean failed = state != State.WRITING && !accepting();
        if (write == null || !requesterWaiting || (!failed && writeTicks < IN_DOUBT_TICKS)) {
            return null;
        }
        requesterWaiting = false;
        return write.asked();
    }

    private void probe() {
        boolean open = state == State.READY || state == State.WRITING;
        if (!open || probing || !JournalProbe.appliesTo(database) || --ticksUntilProbe > 0) {
            return;
        }
        probing = true;
        ticksUntilProbe = PROBE_TICKS;
        long fence = mark.term().fence();
        long first = uncheckedEvent;
        long last = lastEvent;
        probedEvent = last;
        long probedMs = clock.millis();
        String node = context.getSystem().address().toString();
        context.pipeToSelf(
                CompletableFuture.supplyAsync(
                        () -> JournalProbe.renewLease(database, fence, node, first, last), blockingExecutor()),
                (fault, error) -> new Probed(
                        error == null ? fault : "cannot be queried: " + error.getMessage(), clock.millis() - probedMs));
    }

    /**
     * Handles a health check. If it failed, the journal is closed and reopened until the database recovers. A fault that
     * arrives in another state than READY is left to the next check, which looks for the same events again.
     */
    public void onProbed(Probed probed) {
        probing = false;
        latencyMs = probed.latencyMs();
        if (probed.fault().isEmpty()) {
            uncheckedEvent = Math.max(uncheckedEvent, probedEvent);
        } else if (state == State.READY) {
            markOutage(ReasonCode.JOURNAL_FAULT.of(database.redactedUrl(), probed.fault()));
            state = State.DOWN;
            context.stop(journal);
        }
    }

    public boolean owns(Terminated ended) {
        return journal != null && ended.getRef().path().equals(journal.path());
    }

    public void onEnded(Terminated ended) {
        Throwable cause = ended instanceof ChildFailed failed ? failed.getCause() : null;
        state = State.DOWN;
        String ioError = ioErrorMessage(cause);
        if (!ioError.isEmpty()) {
            markOutage(ReasonCode.JOURNAL_REFUSES.of(database.redactedUrl(), ioError));
        } else if (!inOutage || slowWriteOnly) {
            markOutage(ReasonCode.JOURNAL_REFUSES.of(database.redactedUrl(), rootCauseMessage(cause)));
        }
        reopenLater();
    }

    private void reopenLater() {
        stable = false;
        outages++;
        timers.cancel(new Stabilized());
        long backoffMs =
                Math.min(MAX_BACKOFF.toMillis(), INITIAL_BACKOFF.toMillis() << Math.min(failuresSinceOpened, 10));
        failuresSinceOpened++;
        timers.startSingleTimer(new Reopen(), Duration.ofMillis(backoffMs));
    }

    /** Yields to another node's scheduler. This one waits until its node shuts down or it can take over again. */
    public void onTakenOver(String node) {
        context.unwatch(journal);
        context.stop(journal);
        state = State.DOWN;
        takenOver = true;
        markOutage(ReasonCode.JOURNAL_TAKEN.of(database.redactedUrl(), node));
        timers.startSingleTimer(new Reopen(), TAKEOVER_RETRY_DELAY);
    }

    private void markOutage(Reason next) {
        slowWriteOnly = state == State.WRITING;
        if (!inOutage) {
            inOutage = true;
            sinceMs = clock.millis();
            outageTicks = 0;
        }

        if (!next.equals(outageReason)) {
            outageReason = next;
            context.getLog().warn("Jobs cannot be changed: {}; running jobs continue", outageReason);
        }
    }

    /**
     * Returns the message of an underlying I/O error, or an empty string. It is more informative than the database
     * errors that follow it.
     */
    private static String ioErrorMessage(Throwable cause) {
        for (Throwable current = cause; current != null; current = current.getCause()) {
            if (current instanceof IOException && current.getMessage() != null) {
                return current.getMessage();
            }
        }
        return "";
    }

    /** Returns the message of the innermost cause that has one. */
    private static String rootCauseMessage(Throwable cause) {
        String message = "it ended";
        for (Throwable current = cause; current != null; current = current.getCause()) {
            if (current.getMessage() != null && !current.getMessage().isBlank()) {
                message = DatabaseErrorText.of(current);
            }
        }
        return message;
    }

    /** Returns the reply to a change that is refused during an outage. */
    public JobAnswer.Refused refusal() {
        return refused("jobs cannot be changed since " + since() + ": " + outageReason);
    }

    /** Returns the reply to a change whose write has an unknown outcome. */
    public JobAnswer.Refused inDoubtReply() {
        return refused("it is not known yet whether the change was stored, since " + since() + " " + outageReason);
    }

    private Instant since() {
        return Instant.ofEpochMilli(sinceMs).truncatedTo(ChronoUnit.SECONDS);
    }

    private JobAnswer.Refused refused(String message) {
        if (takenOver) {
            return new JobAnswer.Refused(JobAnswer.Cause.UNAVAILABLE, message, "Ask that scheduler's node");
        } else if (outageReason.english().contains(JournalProbe.STALE_SEQUENCE)) {
            return new JobAnswer.Refused(JobAnswer.Cause.UNAVAILABLE, message, "Run that statement, then try again");
        }
        return new JobAnswer.Refused(
                JobAnswer.Cause.UNAVAILABLE,
                message,
                (database.kind() == Database.Kind.H2
                                ? "Free space on its disk"
                                : "Start the database, or free space on its disk")
                        + ", then try again. Running jobs continue meanwhile, and repeating a request is harmless");
    }
}
