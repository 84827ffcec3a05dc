package org.steelworks.ops.remote.webhook;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.ops.remote.http.RetrySchedule;

/** The undelivered events of one webhook, and when to send them. Times are monotonic milliseconds. Not thread-safe. */
final class Outbox {
    private static final int MAX_EVENTS = 500;
    /** A burst ends after this time without an event. */
    private static final long BURST_GAP_MS = 5_000;

    private static final long MAX_BURST_MS = 30_000;

    /** The content of one message. */
    record Batch(List<Notification> events, long dropped) {}

    private final List<Notification> waiting = new ArrayList<>();
    private long dropped;
    private long firstEventMs;
    private long lastEventMs;
    private int failures;
    private long failedMs;
    private Duration retryAfter = Duration.ZERO;
    private boolean closing;

    void add(Notification event, long nowMs) {
        if (waiting.isEmpty()) {
            firstEventMs = nowMs;
        }
        lastEventMs = nowMs;
        waiting.add(event);
        dropOldest();
    }

    boolean isEmpty() {
        return waiting.isEmpty();
    }

    boolean isFailing() {
        return failures > 0;
    }

    /** Returns when the waiting events are to be sent. */
    long dueMs() {
        if (failures > 0) {
            return failedMs + RetrySchedule.delay(failures, retryAfter).toMillis();
        }
        return closing ? lastEventMs : Math.min(lastEventMs + BURST_GAP_MS, firstEventMs + MAX_BURST_MS);
    }

    /** Ends the current burst and resets the backoff. A delay that the server requested still applies. */
    void beginClosing() {
        closing = true;
        failures = Math.min(failures, 1);
    }

    /** Removes all events for an attempt, which ends with {@link #delivered}, {@link #refused} or {@link #retry}. */
    Batch take() {
        Batch batch = new Batch(List.copyOf(waiting), dropped);
        waiting.clear();
        dropped = 0;
        return batch;
    }

    void delivered() {
        failures = 0;
    }

    void refused(Batch batch) {
        failures = 0;
        dropped += batch.dropped() + batch.events().size();
    }

    void retry(Batch batch, Duration requestedDelay, long nowMs) {
        failures++;
        failedMs = nowMs;
        retryAfter = requestedDelay;
        dropped += batch.dropped();
        waiting.addAll(0, batch.events());
        dropOldest();
    }

    private void dropOldest() {
        int excess = Math.max(0, waiting.size() - MAX_EVENTS);
        waiting.subList(0, excess).clear();
        dropped += excess;
    }
}
