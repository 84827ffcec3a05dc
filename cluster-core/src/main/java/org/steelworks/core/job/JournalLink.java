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
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The job scheduler's connection to its journal, with one write in flight at a time. A failed journal is reopened with
 * exponential backoff, indefinitely. Reopening reveals whether the interrupted write was committed.
 */
final class JournalLink {
    private static final Duration FIRST_PAUSE = Duration.ofMillis(200);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(3);
    private static final Duration AFTER_TAKE_OVER = Duration.ofSeconds(10);

    /**
     * The journal counts as unreliable for this long after it recovers, because runs notice an outage later than the
     * scheduler does.
     */
    private static final Duration CALM_AFTER = Duration.ofSeconds(30);

    private static final int PATIENT_LOOKS = 4;

    /** A write that takes this many ticks counts as an outage, so further changes are refused. */
    private static final int SLOW_LOOKS = 6;

    /**
     * After this many ticks, the requester is notified that the write's outcome is unknown. This happens sooner if the
     * write fails.
     */
    private static final int DOUBT_LOOKS = 16;

    /** The number of ticks between health checks of an idle journal. */
    private static final int PROBE_LOOKS = 10;

    /**
     * Events to persist.
     *
     * @param then runs once they are committed
     * @param asked the request that caused them, or null
     */
    record Write(List<JobEvent> events, Runnable then, JobScheduler.Change asked) {}

    /** The backoff before the next attempt to open the journal has elapsed. */
    record Reopen() implements JobScheduler.Internal {}

    /** The journal has been healthy for {@link #CALM_AFTER}. */
    record Calm() implements JobScheduler.Internal {}

    /** The result of a health check. The fault is empty if the database is healthy. */
    record Probed(String fault) implements JobScheduler.Internal {}

    /** Whether the journal that another scheduler took over is free again. */
    record Asked(boolean free) implements JobScheduler.Internal {}

    private enum State {
        OPENING,
        READY,
        WRITING,
        DOWN
    }

    private final ActorContext<JobScheduler.Command> context;
    private final TimerScheduler<JobScheduler.Command> timers;
    private final JobSettings.Database database;
    private final Clock clock;
    private final ActorRef<JobJournal.Answer> answers;
    private ActorRef<JobJournal.Command> journal;
    private State state = State.DOWN;
    private Write write;
    private boolean asked;
    private int looks;
    private int looksWithout;
    private boolean probing;
    private int looksUntilProbe = PROBE_LOOKS;
    private int failures;
    private int outages;
    private boolean calm = true;
    private boolean ceded;
    private boolean free;
    private long fence;
    private boolean failing;
    /** Whether the current outage is only a slow write, with no error so far. */
    private boolean slow;

    private Reason why = Reason.NONE;
    private long sinceMs;

    JournalLink(
            ActorContext<JobScheduler.Command> context,
            TimerScheduler<JobScheduler.Command> timers,
            JobSettings.Database database,
            Clock clock,
            ActorRef<JobJournal.Answer> answers) {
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
        if (!ceded || free || !JournalProbe.useful(database)) {
            return true;
        }
        context.pipeToSelf(
                CompletableFuture.supplyAsync(this::isFree, blocking()),
                (isFree, error) -> new Asked(error == null && isFree));
        return false;
    }

    private boolean isFree() {
        try {
            return JournalProbe.keeper(database).isEmpty();
        } catch (SQLException e) {
            // The check is retried later.
            return false;
        }
    }

    void onAsked(Asked answer) {
        free = answer.free();
        timers.startSingleTimer(new Reopen(), free ? Duration.ZERO : AFTER_TAKE_OVER);
    }

    private Executor blocking() {
        return context.getSystem().dispatchers().lookup(DispatcherSelector.blocking());
    }

    /** @param held the scheduler's fencing number, or 0 at start-up */
    void open(long held, boolean holds) {
        state = State.OPENING;
        long known = ceded ? 0 : held;
        ceded = false;
        free = false;
        List<JobEvent> doubt = write == null ? List.of() : write.events();
        journal =
                context.spawnAnonymous(JobJournal.create(new JobJournal.Opening(known, doubt, holds), answers, clock));
        context.watch(journal);
    }

    /** Whether the next write may begin. */
    boolean ready() {
        return state == State.READY;
    }

    /** Whether changes are accepted. A change that arrives in the first moments of an outage waits for recovery. */
    boolean accepting() {
        return !failing || looksWithout < PATIENT_LOOKS;
    }

    /** Returns why changes are refused, or an empty reason while they are accepted. */
    Reason why() {
        return accepting() ? Reason.NONE : why;
    }

    long sinceMs() {
        return sinceMs;
    }

    /** Returns the number of failures so far. Callers compare two readings to detect an outage in between. */
    int outages() {
        return outages;
    }

    /** Whether the journal is up and has not failed recently. */
    boolean calm() {
        return calm && state != State.DOWN;
    }

    void write(Write next) {
        write = next;
        asked = next.asked() != null;
        looks = 0;
        state = State.WRITING;
        journal.tell(new JobJournal.Keep(next.events()));
    }

    /**
     * Marks the journal as open, and returns the write whose outcome was unknown, or null.
     *
     * @param number the acquired fencing number
     */
    Write opened(long number) {
        failures = 0;
        fence = number;
        looksUntilProbe = 1;
        if (outages > 0) {
            timers.startSingleTimer(new Calm(), CALM_AFTER);
        }
        return served();
    }

    /** Completes and returns the write in flight. */
    Write served() {
        Write done = write;
        write = null;
        state = State.READY;
        if (failing) {
            failing = false;
            why = Reason.NONE;
            sinceMs = clock.millis();
            context.getLog().info("The job journal accepts writes again");
        }
        return done;
    }

    void onCalm() {
        calm = true;
    }

    /** Whether the requester of the write in flight is still waiting for a reply. */
    boolean askedWaits() {
        return asked;
    }

    /**
     * Advances the timeouts. Call every half second.
     *
     * @return a request whose sender must now be notified that its outcome is unknown, or null
     */
    JobScheduler.Change look() {
        looks++;
        looksWithout++;
        if (state == State.WRITING && looks == SLOW_LOOKS) {
            fail(ReasonCode.JOURNAL_SILENT.of(database.place()));
        }
        probe();
        boolean failed = state != State.WRITING && !accepting();
        if (write == null || !asked || (!failed && looks < DOUBT_LOOKS)) {
            return null;
        }
        asked = false;
        return write.asked();
    }

    private void probe() {
        if (state != State.READY || probing || !JournalProbe.useful(database) || --looksUntilProbe > 0) {
            return;
        }
        probing = true;
        looksUntilProbe = PROBE_LOOKS;
        long number = fence;
        String node = context.getSystem().address().toString();
        context.pipeToSelf(
                CompletableFuture.supplyAsync(() -> JournalProbe.fault(database, number, node), blocking()),
                (fault, error) -> new Probed(error == null ? fault : "cannot be queried: " + error.getMessage()));
    }

    /** Handles a health check. If it failed, the journal is closed and reopened until the database recovers. */
    void onProbed(Probed probed) {
        probing = false;
        if (state == State.READY && !probed.fault().isEmpty()) {
            fail(ReasonCode.JOURNAL_FAULT.of(database.place(), probed.fault()));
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
        calm = false;
        outages++;
        timers.cancel(new Calm());
        String device = deviceSays(cause);
        if (!device.isEmpty()) {
            fail(ReasonCode.JOURNAL_REFUSES.of(database.place(), device));
        } else if (!failing || slow) {
            fail(ReasonCode.JOURNAL_REFUSES.of(database.place(), reason(cause)));
        }
        long pauseMs = Math.min(LONGEST_PAUSE.toMillis(), FIRST_PAUSE.toMillis() << Math.min(failures, 10));
        failures++;
        timers.startSingleTimer(new Reopen(), Duration.ofMillis(pauseMs));
    }

    /** Yields to another node's scheduler. This one waits until its node shuts down or it can take over again. */
    void onTakenOver(String node) {
        context.unwatch(journal);
        context.stop(journal);
        state = State.DOWN;
        ceded = true;
        fail(ReasonCode.JOURNAL_TAKEN.of(database.place(), node));
        timers.startSingleTimer(new Reopen(), AFTER_TAKE_OVER);
    }

    private void fail(Reason next) {
        slow = state == State.WRITING;
        if (!failing) {
            failing = true;
            sinceMs = clock.millis();
            looksWithout = 0;
        }

        if (!next.equals(why)) {
            why = next;
            context.getLog().warn("Jobs cannot be changed: {}; running jobs continue", why);
        }
    }

    /**
     * Returns the message of an underlying I/O error, or an empty string. It is more informative than the database
     * errors that follow it.
     */
    private static String deviceSays(Throwable cause) {
        for (Throwable each = cause; each != null; each = each.getCause()) {
            if (each instanceof IOException && each.getMessage() != null) {
                return each.getMessage();
            }
        }
        return "";
    }

    /** Returns the message of the innermost cause that has one. */
    private static String reason(Throwable cause) {
        String said = "it ended";
        for (Throwable each = cause; each != null; each = each.getCause()) {
            if (each.getMessage() != null && !each.getMessage().isBlank()) {
                said = DatabaseReason.of(each);
            }
        }
        return said;
    }

    /** Returns the reply to a change that is refused during an outage. */
    JobAnswer.Refused refusal() {
        return refused("jobs cannot be changed since " + since() + ": " + why);
    }

    /** Returns the reply to a change whose write has an unknown outcome. */
    JobAnswer.Refused doubt() {
        return refused("it is not known yet whether the change was stored, since " + since() + " " + why);
    }

    private Instant since() {
        return Instant.ofEpochMilli(sinceMs).truncatedTo(ChronoUnit.SECONDS);
    }

    private JobAnswer.Refused refused(String reason) {
        if (ceded) {
            return new JobAnswer.Refused(JobAnswer.Cause.UNAVAILABLE, reason, "Ask that scheduler's node");
        }
        return new JobAnswer.Refused(
                JobAnswer.Cause.UNAVAILABLE,
                reason,
                (database.kind() == JobSettings.Database.Kind.H2
                                ? "Free space on its disk"
                                : "Start the database, or free space on its disk")
                        + ", then try again. Running jobs continue meanwhile, and repeating a request is harmless");
    }
}
