package org.steelworks.ops.cli.console;

import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.steelworks.ops.run.plan.Eta;
import org.steelworks.ops.workflow.text.FittedLine;

/** Shows a task's progress and remaining time on a {@link StatusLine}. Thread-safe. */
public final class ProgressLine implements AutoCloseable {
    private final StatusLine status;
    private final String label;
    private final LongSupplier nanoClock;
    private final long startNs;
    private long firstDone = -1;

    ProgressLine(Streams streams, boolean quiet, String label, LongSupplier nanoClock) {
        this.status = new StatusLine(streams, quiet, nanoClock);
        this.label = label;
        this.nanoClock = nanoClock;
        this.startNs = nanoClock.getAsLong();
    }

    /**
     * Updates the progress.
     *
     * @param done the completed part of {@code total}, in any unit; the time estimate ignores work done before the
     *     first call
     * @param detail text shown after the percentage
     */
    public void show(long done, long total, String detail) {
        show(done, total, () -> detail);
    }

    /** Updates the progress, and computes the detail only if the line is redrawn. Use this for frequent calls. */
    public synchronized void show(long done, long total, Supplier<String> detail) {
        if (firstDone < 0) {
            firstDone = done;
        }
        status.show(() -> new FittedLine()
                .add("  " + label)
                .add((total == 0 ? 100 : done * 100 / total) + "%")
                .add(detail.get(), 1)
                .add("left " + Eta.format(secondsLeft(done, total, nanoClock.getAsLong()))));
    }

    /** Prints a permanent line. */
    public void println(String line) {
        status.println(line);
    }

    private double secondsLeft(long done, long total, long now) {
        long doneSinceStart = done - firstDone;
        return doneSinceStart <= 0 ? Double.NaN : (now - startNs) / 1e9 / doneSinceStart * (total - done);
    }

    @Override
    public void close() {
        status.close();
    }
}
