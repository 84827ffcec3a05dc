package org.steelworks.core.job;

import java.io.IOException;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ChildFailed;
import org.apache.pekko.actor.typed.DispatcherSelector;
import org.apache.pekko.actor.typed.Terminated;
import org.apache.pekko.actor.typed.javadsl.ActorContext;
import org.apache.pekko.actor.typed.javadsl.TimerScheduler;
import org.steelworks.core.database.Database;
import org.steelworks.core.database.DatabaseErrorText;
import org.steelworks.core.database.JournalProbe;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The job scheduler's connection to its journal, with one write in flight at a time. A failed journal is reopened with
 * exponential backoff, indefinitely. Reopening reveals whether the interrupted write was committed.
 */
final class JournalLink {
    private static final Duration INITIAL_BACKOFF = Duration.ofMillis(200);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(3);
    private static final Duration TAKEOVER_RETRY_DELAY = Duration.ofSeconds(10);

    /**
     * The journal counts as unreliable for this long after it recovers, because runs notice an outage later than the
     * scheduler does.
     */
    private static final Duration STABLE_AFTER = Duration.ofSeconds(30);

    private static final int GRACE_TICKS = 4;

    /** A write that takes this many ticks counts as an outage, so further changes are refused. */
    private static final int SLOW_WRITE_TICKS = 6;

    /**
     * After this many ticks, the requester is notified that the write's outcome is unknown. This happens sooner if the
     * write fails.
     */
    private static final int IN_DOUBT_TICKS = 16;

    /** The number of ticks between health checks of an idle journal. */
    private static final int PROBE_TICKS = 10;

    /**
     * Events to persist.
     *
     * @param onCommit runs once they are committed
     * @param asked the request that caused them, or null
     */
    record Write(List<JobEvent> events, Runnable onCommit, JobScheduler.Change asked) {}

    /** The backoff before the next attempt to open the journal has elapsed. */
    record Reopen() implements JobScheduler.Internal {}

    /** The journal has been healthy for {@link #STABLE_AFTER}. */
    record Stabilized() implements JobScheduler.Internal {}

    /** The result of a health check. The fault is empty if the database is healthy. */
    record Probed(String fault) implements JobScheduler.Internal {}

    /** The result of a lease check: whether the lease of the scheduler that took over the journal has expired. */
    record LeaseChecked(boolean leaseFree) implements JobScheduler.Internal {}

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
    private ActorRef<JobJournal.Command> journal;
    private State state = State.DOWN;
    private Write write;
    private boolean asked;
    private int writeTicks;
    private int outageTicks;
    private boolean probing;
    private int ticksUntilProbe = PROBE_TICKS;
    private int failures;
    private int outages;
    private boolean stable = true;
    private boolean takenOver;
    private boolean leaseFree;
    private long fence;
    private boolean inOutage;
    /** Whether the current outage is only a slow write, with no error so far. */
    private boolean slowWriteOnly;

    private Reason outageReason = Reason.NONE;
    private long sinceMs;

    JournalLink(
            ActorContext<JobScheduler.Command> context,
            TimerScheduler<JobScheduler.Command> timers,
            Database database,
            Clock clock,
            ActorRef<JobJournal.Reply> answers) {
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
    boolean mayOpen() {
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

    void onLeaseChecked(LeaseChecked answer) {
        leaseFree = answer.leaseFree();
        timers.startSingleTimer(new Reopen(), leaseFree ? Duration.ZERO : TAKEOVER_RETRY_DELAY);
    }

    private Executor blockingExecutor() {
        return context.getSystem().dispatchers().lookup(DispatcherSelector.blocking());
    }

    /** @param heldFence the scheduler's fencing number, or 0 at start-up */
    void open(long heldFence, boolean holdInterruptedJobs) {
        state = State.OPENING;
        long knownFence = takenOver ? 0 : heldFence;
        takenOver = false;
        leaseFree = false;
        List<JobEvent> inDoubtEvents = write == null ? List.of() : write.events();
        journal = context.spawnAnonymous(JobJournal.create(
                new JobJournal.OpenOptions(knownFence, inDoubtEvents, holdInterruptedJobs), answers, clock));
        context.watch(journal);
    }

    /** Whether the next write may begin. */
    boolean ready() {
        return state == State.READY;
    }

    /** Whether the journal is closed, or has not answered a write for a whole tick. */
    boolean isStalled() {
        return state == State.WRITING ? writeTicks > 1 : !ready();
    }

    /** Whether changes are accepted. A change that arrives in the first moments of an outage waits for recovery. */
    boolean accepting() {
        return !inOutage || outageTicks < GRACE_TICKS;
    }

    /** Returns why changes are refused, or an empty reason while they are accepted. */
    Reason outageReason() {
        return accepting() ? Reason.NONE : outageReason;
    }

    long sinceMs() {
        return sinceMs;
    }

    /** Returns the number of failures so far. Callers compare two readings to detect an outage in between. */
    int outages() {
        return outages;
    }

    /** Whether the journal is up and has not failed recently. */
    boolean stable() {
        return stable && state != State.DOWN;
    }

    void write(Write next) {
        write = next;
        asked = next.asked() != null;
        writeTicks = 0;
        state = State.WRITING;
        journal.tell(new JobJournal.Persist(next.events()));
    }

    /**
     * Marks the journal as open, and returns the write whose outcome was unknown, or null.
     *
     * @param fencingNumber the acquired fencing number
     */
    Write onOpened(long fencingNumber) {
        failures = 0;
        fence = fencingNumber;
        ticksUntilProbe = 1;
        if (outages > 0) {
            timers.startSingleTimer(new Stabilized(), STABLE_AFTER);
        }
        return completeWrite();
    }

    /** Completes and returns the write in flight. */
    Write completeWrite() {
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

    void onStabilized() {
        stable = true;
    }

    /** Whether the requester of the write in flight is still waiting for a reply. */
    boolean isRequesterWaiting() {
        return asked;
    }

    /**
     * Advances the timeouts. Call every half second.
     *
     * @return a request whose sender must now be notified that its outcome is unknown, or null
     */
    JobScheduler.Change tick() {
        writeTicks++;
        outageTicks++;
        if (state == State.WRITING && writeTicks == SLOW_WRITE_TICKS) {
            markOutage(ReasonCode.JOURNAL_SILENT.of(database.redactedUrl()));
        }
        probe();
        boolean failed = state != State.WRITING && !accepting();
        if (write == null || !asked || (!failed && writeTicks < IN_DOUBT_TICKS)) {
            return null;
        }
        asked = false;
        return write.asked();
    }

    private void probe() {
        if (state != State.READY || probing || !JournalProbe.appliesTo(database) || --ticksUntilProbe > 0) {
            return;
        }
        probing = true;
        ticksUntilProbe = PROBE_TICKS;
        long fencingNumber = fence;
        String node = context.getSystem().address().toString();
        context.pipeToSelf(
                CompletableFuture.supplyAsync(
                        () -> JournalProbe.renewLease(database, fencingNumber, node), blockingExecutor()),
                (fault, error) -> new Probed(error == null ? fault : "cannot be queried: " + error.getMessage()));
    }

    /** Handles a health check. If it failed, the journal is closed and reopened until the database recovers. */
    void onProbed(Probed probed) {
        probing = false;
        if (state == State.READY && !probed.fault().isEmpty()) {
            markOutage(ReasonCode.JOURNAL_FAULT.of(database.redactedUrl(), probed.fault()));
            state = State.DOWN;
            context.stop(journal);
        }
    }

    boolean owns(Terminated ended) {
        return ended.getRef().path().equals(journal.path());
    }

    void onEnded(Terminated ended) {
        Throwable cause = ended instanceof ChildFailed failed ? failed.getCause() : null;
        state = State.DOWN;
        stable = false;
        outages++;
        timers.cancel(new Stabilized());
        String ioError = ioErrorMessage(cause);
        if (!ioError.isEmpty()) {
            markOutage(ReasonCode.JOURNAL_REFUSES.of(database.redactedUrl(), ioError));
        } else if (!inOutage || slowWriteOnly) {
            markOutage(ReasonCode.JOURNAL_REFUSES.of(database.redactedUrl(), rootCauseMessage(cause)));
        }
        long backoffMs = Math.min(MAX_BACKOFF.toMillis(), INITIAL_BACKOFF.toMillis() << Math.min(failures, 10));
        failures++;
        timers.startSingleTimer(new Reopen(), Duration.ofMillis(backoffMs));
    }

    /** Yields to another node's scheduler. This one waits until its node shuts down or it can take over again. */
    void onTakenOver(String node) {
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
    JobAnswer.Refused refusal() {
        return refused("jobs cannot be changed since " + since() + ": " + outageReason);
    }

    /** Returns the reply to a change whose write has an unknown outcome. */
    JobAnswer.Refused inDoubtReply() {
        return refused("it is not known yet whether the change was stored, since " + since() + " " + outageReason);
    }

    private Instant since() {
        return Instant.ofEpochMilli(sinceMs).truncatedTo(ChronoUnit.SECONDS);
    }

    private JobAnswer.Refused refused(String message) {
        if (takenOver) {
            return new JobAnswer.Refused(JobAnswer.Cause.UNAVAILABLE, message, "Ask that scheduler's node");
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
