package org.steelworks.ops.serve;

import java.time.Duration;
import java.util.List;

/** Wraps a reader and records the times of its first and last event, for latency metrics. */
final class Timing implements Choice.Reader {
    private final Choice.Reader reader;
    private final long asked = System.nanoTime();
    private volatile long first;
    private volatile long last;

    Timing(Choice.Reader reader) {
        this.reader = reader;
    }

    @Override
    public void grow(int choice, String text, List<WrittenToken> tokens) {
        note();
        reader.grow(choice, text, tokens);
    }

    @Override
    public void reasoning(int choice, String text) {
        note();
        reader.reasoning(choice, text);
    }

    @Override
    public void call(int choice, AnswerFormat.Call call) {
        note();
        reader.call(choice, call);
    }

    @Override
    public void end(int choice, String reason) {
        note();
        reader.end(choice, reason);
    }

    @Override
    public void fail(RuntimeException cause) {
        reader.fail(cause);
    }

    private void note() {
        last = System.nanoTime();
        if (first == 0) {
            first = last;
        }
    }

    /** Records the latency and token metrics, if any output was produced. */
    void tell(ServeMetrics metrics, int promptTokens, int tokens) {
        if (first != 0) {
            metrics.written(promptTokens, tokens, Duration.ofNanos(first - asked), Duration.ofNanos(last - first));
        }
    }
}
