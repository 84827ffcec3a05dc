package org.steelworks.core.health;

import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/** One actor's statistics, kept across its restarts. Only that actor writes them, and any thread may read them. */
// An actor never runs on two threads at once.
@SuppressWarnings("NonAtomicVolatileUpdate")
public final class ActorStats {
    /** Bounds the reports, and the history of failures. */
    private static final int MAX_FAILURE_CHARS = 500;

    private final ActorRef<?> actor;
    private final String role;
    private final @Nullable String job;
    private volatile boolean handling;
    private volatile long messageStartNs;
    private volatile long lastMessageMs;
    private volatile int restarts;
    private volatile @Nullable String failure;
    private volatile boolean failed;
    private volatile long handled;
    private volatile long busyNs;

    ActorStats(ActorRef<?> actor, String role, @Nullable String job) {
        this.actor = actor;
        this.role = role;
        this.job = job;
    }

    public ActorRef<?> actor() {
        return actor;
    }

    public String path() {
        return actor.path().toStringWithoutAddress();
    }

    public String role() {
        return role;
    }

    public @Nullable String job() {
        return job;
    }

    /** How long the current message has taken so far, or 0 between messages. */
    public long handlingMs() {
        return handling ? TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - messageStartNs) : 0;
    }

    /** When the actor last finished a message or failed, in epoch milliseconds. It is 0 before that. */
    public long lastMessageMs() {
        return lastMessageMs;
    }

    public int restarts() {
        return restarts;
    }

    public @Nullable String lastFailure() {
        return failure;
    }

    /** Whether the actor has not started again since its last failure. */
    public boolean hasFailed() {
        return failed;
    }

    public long handled() {
        return handled;
    }

    public double busySeconds() {
        return busyNs / 1e9;
    }

    void onMessage() {
        messageStartNs = System.nanoTime();
        handling = true;
    }

    void onHandled() {
        handling = false;
        handled++;
        busyNs += System.nanoTime() - messageStartNs;
        lastMessageMs = System.currentTimeMillis();
    }

    void onFailed(Throwable cause) {
        String text = cause.toString();
        handling = false;
        failure = text.length() > MAX_FAILURE_CHARS ? text.substring(0, MAX_FAILURE_CHARS) + "…" : text;
        failed = true;
        lastMessageMs = System.currentTimeMillis();
    }

    void onStarted() {
        if (failed) {
            failed = false;
            restarts++;
        }
    }
}
