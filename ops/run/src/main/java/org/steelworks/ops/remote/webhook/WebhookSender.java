package org.steelworks.ops.remote.webhook;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.JsonHttp;

/** Sends one webhook's messages on its own thread, which holds no lock during a request. Thread-safe. */
final class WebhookSender {
    private final Webhook webhook;
    private final String source;
    private final JsonHttp http;
    private final Consumer<String> warnings;
    private final Outbox outbox = new Outbox();
    private final Thread thread = new Thread(this::run, "webhook");
    private boolean closing;
    private long deadlineMs;
    private volatile boolean drained;

    WebhookSender(Webhook webhook, String source, JsonHttp http, Consumer<String> warnings) {
        this.webhook = webhook;
        this.source = source;
        this.http = http;
        this.warnings = warnings;
    }

    void start() {
        thread.setDaemon(true);
        thread.start();
    }

    synchronized void send(Notification event) {
        outbox.add(event, nowMs());
        notifyAll();
    }

    /** Sends what is waiting, and starts no attempt after the timeout. */
    synchronized void beginClosing(Duration timeout) {
        closing = true;
        deadlineMs = nowMs() + timeout.toMillis();
        outbox.beginClosing();
        notifyAll();
    }

    /** Waits until everything is sent or the timeout of {@link #beginClosing} has passed. */
    void awaitClosed() {
        try {
            thread.join(Math.max(1, deadlineMs - nowMs()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        if (!drained) {
            warnings.accept(webhook + " has not confirmed the last message, and it will not be sent again");
        }
    }

    private void run() {
        try {
            for (Outbox.Batch batch = awaitBatch(); batch != null; batch = awaitBatch()) {
                post(batch);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Returns null once the sender is closed. */
    private synchronized Outbox.Batch awaitBatch() throws InterruptedException {
        while (!closing || (!outbox.isEmpty() && Math.max(nowMs(), outbox.dueMs()) < deadlineMs)) {
            long delayMs = outbox.dueMs() - nowMs();
            if (outbox.isEmpty()) {
                wait();
            } else if (delayMs > 0) {
                wait(delayMs);
            } else {
                return outbox.take();
            }
        }
        drained = outbox.isEmpty();
        return null;
    }

    private void post(Outbox.Batch batch) {
        WebhookFormat format = webhook.format();
        try {
            JsonNode response = http.send(
                    "POST",
                    webhook.url(),
                    webhook.authorization(),
                    format.message(source, batch.events(), batch.dropped()));
            int code = format.errorCode(response);
            if (code == 0) {
                delivered();
            } else {
                failed(
                        batch,
                        webhook + " answered with the error code " + code,
                        format.isRateLimited(response),
                        Duration.ZERO);
            }
        } catch (HttpFailure e) {
            failed(batch, e.getMessage(), e.isTemporary() || format.isRateLimited(e.body()), e.retryAfter());
        } catch (RuntimeException e) {
            // The exception's message may contain the URL.
            failed(
                    batch,
                    "the request to " + webhook + " failed with " + e.getClass().getName(),
                    false,
                    Duration.ZERO);
        }
    }

    private synchronized void delivered() {
        outbox.delivered();
    }

    private synchronized void failed(Outbox.Batch batch, String cause, boolean temporary, Duration retryAfter) {
        if (temporary) {
            if (!outbox.isFailing()) {
                warnings.accept(cause + "; the message will be sent again");
            }
            outbox.retry(batch, retryAfter, nowMs());
        } else {
            warnings.accept(cause + ", so the message is dropped: check the URL, and that the receiver accepts the "
                    + webhook.format().key() + " format");
            outbox.refused(batch);
        }
    }

    private static long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
