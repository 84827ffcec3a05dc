package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Supplier;
import org.apache.pekko.stream.BoundedSourceQueue;
import org.apache.pekko.util.ByteString;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.gpu.model.ComputeCancelled;

/** Streams generated output as server-sent events. */
final class SseResponseWriter implements Choice.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(SseResponseWriter.class);

    private final AnswerFormat format;
    private final BoundedSourceQueue<ByteString> events;
    private final Supplier<AnswerFormat.Usage> usage;
    private final Runnable onFinished;
    private int unfinishedChoices;
    private boolean failed;

    /**
     * Sends each choice's opening events.
     *
     * @param usage the token counts for a final event, or null if usage was not requested
     * @param onFinished called when generation has finished or failed
     */
    SseResponseWriter(
            int choices,
            AnswerFormat format,
            BoundedSourceQueue<ByteString> events,
            Supplier<AnswerFormat.Usage> usage,
            Runnable onFinished) {
        this.format = format;
        this.events = events;
        this.usage = usage;
        this.onFinished = onFinished;
        this.unfinishedChoices = choices;
        for (int choice = 0; choice < choices; choice++) {
            send(format.start(choice));
        }
    }

    /** Sends events as one entry of the queue, so that its capacity does not depend on the format. */
    private void send(List<ObjectNode> batch) {
        StringBuilder text = new StringBuilder();
        for (ObjectNode event : batch) {
            if (format.namesEvents()) {
                text.append("event: ").append(event.path("type").asText()).append('\n');
            }
            text.append("data: ").append(event).append("\n\n");
        }
        if (!batch.isEmpty()) {
            send(text.toString());
        }
    }

    private void send(String text) {
        // The result is ignored: a closed queue means that the client has disconnected.
        events.offer(ByteString.fromArray(text.getBytes(StandardCharsets.UTF_8)));
    }

    private void close() {
        try {
            events.complete();
        } catch (IllegalStateException e) {
            LOG.debug("the client disconnected during an answer", e);
        }
    }

    @Override
    public synchronized void onText(int choice, String text, List<OutputToken> tokens) {
        if (!failed) {
            send(format.delta(choice, text, tokens));
        }
    }

    @Override
    public synchronized void reasoning(int choice, String text) {
        if (!failed) {
            send(format.reasoning(choice, text));
        }
    }

    @Override
    public synchronized void call(int choice, AnswerFormat.ToolCall call) {
        if (!failed) {
            send(format.call(choice, call));
        }
    }

    @Override
    public synchronized void end(int choice, String finishReason) {
        if (failed) {
            return;
        }
        send(format.finish(choice, finishReason));
        unfinishedChoices--;
        if (unfinishedChoices == 0) {
            if (usage != null) {
                send(format.usage(usage.get()));
            }
            if (!format.namesEvents()) {
                send("data: [DONE]\n\n");
            }
            close();
            onFinished.run();
        }
    }

    @Override
    public synchronized void fail(RuntimeException cause) {
        if (!failed) {
            failed = true;
            if (cause instanceof ComputeCancelled) {
                LOG.debug("an answer was cancelled", cause);
            } else {
                LOG.warn("an answer was interrupted: {}", cause.toString());
            }
            send(format.failure(ApiError.failed("the answer was interrupted: " + cause.getMessage())));
            close();
            onFinished.run();
        }
    }
}
