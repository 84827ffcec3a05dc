package org.steelworks.ops.serve;

import java.time.Duration;
import java.util.List;

/** Wraps a listener and records the times of its first and last event, for latency metrics. */
final class Timing implements Choice.Listener {
    private final Choice.Listener reader;
    private final long startNs = System.nanoTime();
    private volatile long firstEventNs;
    private volatile long lastEventNs;

    Timing(Choice.Listener reader) {
        this.reader = reader;
    }

    @Override
    public void onText(int choice, String text, List<OutputToken> tokens) {
        markEvent();
        reader.onText(choice, text, tokens);
    }

    @Override
    public void reasoning(int choice, String text) {
        markEvent();
        reader.reasoning(choice, text);
    }

    @Override
    public void call(int choice, AnswerFormat.Call call) {
        markEvent();
        reader.call(choice, call);
    }

    @Override
    public void end(int choice, String reason) {
        markEvent();
        reader.end(choice, reason);
    }

    @Override
    public void fail(RuntimeException cause) {
        reader.fail(cause);
    }

    private void markEvent() {
        lastEventNs = System.nanoTime();
        if (firstEventNs == 0) {
            firstEventNs = lastEventNs;
        }
    }

    /** Records the latency and token metrics, if any output was produced. */
    void recordMetrics(ServeMetrics metrics, int promptTokens, int tokens) {
        if (firstEventNs != 0) {
            metrics.recordCompletion(
                    promptTokens,
                    tokens,
                    Duration.ofNanos(firstEventNs - startNs),
                    Duration.ofNanos(lastEventNs - firstEventNs));
        }
    }
}
