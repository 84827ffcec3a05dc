package org.steelworks.ops.serve;

import java.time.Duration;
import java.util.List;

/** Wraps a listener and records the times of its first and last event, for latency metrics. */
final class TimingListener implements Choice.Listener {
    private final Choice.Listener delegate;
    private final long startNs = System.nanoTime();
    private volatile long firstEventNs;
    private volatile long lastEventNs;

    TimingListener(Choice.Listener delegate) {
        this.delegate = delegate;
    }

    @Override
    public void onText(int choice, String text, List<OutputToken> outputTokens) {
        markEvent();
        delegate.onText(choice, text, outputTokens);
    }

    @Override
    public void reasoning(int choice, String text) {
        markEvent();
        delegate.reasoning(choice, text);
    }

    @Override
    public void call(int choice, AnswerFormat.ToolCall call) {
        markEvent();
        delegate.call(choice, call);
    }

    @Override
    public void end(int choice, String reason) {
        markEvent();
        delegate.end(choice, reason);
    }

    @Override
    public void fail(RuntimeException cause) {
        delegate.fail(cause);
    }

    private void markEvent() {
        lastEventNs = System.nanoTime();
        if (firstEventNs == 0) {
            firstEventNs = lastEventNs;
        }
    }

    /** Records the latency and token metrics, if any output was produced. */
    void recordMetrics(ServeMetrics metrics, int promptTokens, int outputTokens) {
        if (firstEventNs != 0) {
            metrics.recordCompletion(
                    promptTokens,
                    outputTokens,
                    Duration.ofNanos(firstEventNs - startNs),
                    Duration.ofNanos(lastEventNs - firstEventNs));
        }
    }
}
