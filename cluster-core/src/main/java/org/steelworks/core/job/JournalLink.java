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
 * The job scheduler's end of its journal: one write at a time. A journal that failed is opened again with growing pauses,
 * for as long as it takes; the write that was under way is then known to be kept, or not.
 */
final class JournalLink {
    private static final Duration FIRST_PAUSE = Duration.ofMillis(200);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(3);
    private static final Duration AFTER_TAKE_OVER = Duration.ofSeconds(10);

    /** After a failure the journal counts as unreliable for so long: runs notice an outage later than this. */
    private static final Duration CALM_AFTER = Duration.ofSeconds(30);

    private static final int PATIENT_LOOKS = 4;

    /** A write that takes so many looks is slow: nothing more is accepted behind it. */
    private static final int SLOW_LOOKS = 6;

    /** A write that takes so many looks is in doubt for whoever asked for it; one that failed is so sooner. */
    private static final int DOUBT_LOOKS = 16;

    /** A journal that has nothing to write is asked whether it could, after so many looks. */
    private static final int PROBE_LOOKS = 10;

    /**
     * Events to be kept.
     *
     * @param then what follows once they are
     * @param asked whose change it is, or null
     */
    record Write(List<JobEvent> events, Runnable then, JobScheduler.Change asked) {}

    /** The pause before the next opening is over. */
    record Reopen() implements JobScheduler.Internal {}

    /** The journal has served for a while. */
    record Calm() implements JobScheduler.Internal {}

    /** What the database said when it was asked: empty where it serves. */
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
    /** Whether the journal only does not answer, so far. */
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
     * Whether the journal may be opened now. One that another scheduler took over is left to it for as long as it tells that it is at
     * work: it may be that of another cluster, and the two would take it from one another for ever.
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
            // it is asked again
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

    /** @param held the fencing number that the scheduler holds, 0 where it begins */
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

    /** Whether changes are taken: one that comes in the first moments of an outage waits for its end. */
    boolean accepting() {
        return !failing || looksWithout < PATIENT_LOOKS;
    }

    /** Why no change is accepted, a sentence; empty while they are. */
    Reason why() {
        return accepting() ? Reason.NONE : why;
    }

    long sinceMs() {
        return sinceMs;
    }

    /** Counts failures: another number later means that the journal failed in between. */
    int outages() {
        return outages;
    }

    /** Whether it has served for a while. */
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
     * The journal is open: returns the write in doubt, or null.
     *
     * @param number the fencing number that was taken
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

    /** The write under way is kept. */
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

    /** Whether whoever asked for the write under way still waits for its answer. */
    boolean askedWaits() {
        return asked;
    }

    /**
     * To be called every half second.
     *
     * @return who is to hear that nobody knows whether the change is kept, or null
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

    /** The database does not serve although nothing was written: the journal is opened again, for as long as it takes. */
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

    /** Another node's scheduler is at work: this one waits until its own node ends, or takes over again. */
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

    /** What disk or network say, which tells more than what a database makes of it later; empty where they say nothing. */
    private static String deviceSays(Throwable cause) {
        for (Throwable each = cause; each != null; each = each.getCause()) {
            if (each instanceof IOException && each.getMessage() != null) {
                return each.getMessage();
            }
        }
        return "";
    }

    /** What the innermost cause with a message says. */
    private static String reason(Throwable cause) {
        String said = "it ended";
        for (Throwable each = cause; each != null; each = each.getCause()) {
            if (each.getMessage() != null && !each.getMessage().isBlank()) {
                said = DatabaseReason.of(each);
            }
        }
        return said;
    }

    /** What a change is told that cannot be made now. */
    JobAnswer.Refused refusal() {
        return refused("jobs cannot be changed since " + since() + ": " + why);
    }

    /** What whoever waits for the write under way is told. */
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
