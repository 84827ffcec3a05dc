package org.steelworks.ops.remote.webhook;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.ops.remote.http.JsonHttp;

/** Sends events to several webhooks. One that fails delays neither the caller nor the others. Thread-safe. */
public final class Webhooks implements AutoCloseable {
    public static final Webhooks NONE = new Webhooks(List.of());

    /** Each webhook has a thread. */
    private static final int MAX_WEBHOOKS = 32;
    /** How long a webhook may delay the end of the process. */
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

    private final List<WebhookSender> senders;

    private Webhooks(List<WebhookSender> senders) {
        this.senders = senders;
    }

    /**
     * @param source the name of the sending node or run
     * @param warnings receives delivery failures on any thread. They name only a webhook's number, host and port
     */
    public static Webhooks start(List<Webhook> webhooks, String source, Consumer<String> warnings) {
        if (webhooks.size() > MAX_WEBHOOKS) {
            throw new IllegalArgumentException(webhooks.size() + " webhooks are given: give at most " + MAX_WEBHOOKS);
        }
        List<WebhookSender> senders = new ArrayList<>();
        for (Webhook webhook : webhooks) {
            String prefix = "webhook " + (senders.size() + 1) + ": ";
            senders.add(new WebhookSender(
                    webhook, source, new JsonHttp(System.getenv()), warning -> warnings.accept(prefix + warning)));
        }
        senders.forEach(WebhookSender::start);
        return new Webhooks(senders);
    }

    public boolean isEmpty() {
        return senders.isEmpty();
    }

    /** Queues an event and returns at once. */
    public void send(Notification event) {
        senders.forEach(sender -> sender.send(event));
    }

    /** Sends the waiting events, and warns if that does not succeed within a few seconds. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT);
    }

    void close(Duration timeout) {
        senders.forEach(sender -> sender.beginClosing(timeout));
        senders.forEach(WebhookSender::awaitClosed);
    }
}
