package org.steelworks.ops.serve;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.Consumer;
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
    private final Consumer<ObjectNode> usageWriter;
    private final Runnable onFinished;
    private int unfinishedChoices;
    private boolean failed;

    /**
     * Sends each choice's opening event.
     *
     * @param usageWriter adds token counts to a final event, or null if usage was not requested
     * @param onFinished called when generation has finished or failed
     */
    SseResponseWriter(
            int choices,
            AnswerFormat format,
            BoundedSourceQueue<ByteString> events,
            Consumer<ObjectNode> usageWriter,
            Runnable onFinished) {
        this.format = format;
        this.events = events;
        this.usageWriter = usageWriter;
        this.onFinished = onFinished;
        this.unfinishedChoices = choices;
        for (int choice = 0; choice < choices; choice++) {
            ObjectNode opening = format.startEvent(choice);
            if (opening != null) {
                send(opening.toString());
            }
        }
    }

    private void send(String data) {
        // The result is ignored: a closed queue means that the client has disconnected.
        events.offer(ByteString.fromArray(("data: " + data + "\n\n").getBytes(StandardCharsets.UTF_8)));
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
            send(format.delta(choice, text, tokens).toString());
        }
    }

    @Override
    public synchronized void reasoning(int choice, String text) {
        if (!failed) {
            send(format.reasoning(choice, text).toString());
        }
    }

    @Override
    public synchronized void call(int choice, AnswerFormat.ToolCall call) {
        if (!failed) {
            send(format.call(choice, call).toString());
        }
    }

    @Override
    public synchronized void end(int choice, String finishReason) {
        if (failed) {
            return;
        }
        send(format.finishEvent(choice, finishReason).toString());
        unfinishedChoices--;
        if (unfinishedChoices == 0) {
            if (usageWriter != null) {
                ObjectNode last = format.emptyEvent();
                usageWriter.accept(last);
                send(last.toString());
            }
            send("[DONE]");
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
            send(ApiError.failed("the answer was interrupted: " + cause.getMessage())
                    .json()
                    .toString());
            close();
            onFinished.run();
        }
    }
}
