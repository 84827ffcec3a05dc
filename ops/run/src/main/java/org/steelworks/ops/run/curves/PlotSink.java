package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;

/** Redraws a run's plots at intervals, and saves the bookmark with which its curves load quickly. */
final class PlotSink implements MetricSink {
    private static final long INTERVAL_MS = 10_000;

    private final MetricsIndex index;
    private final Path folder;
    private final Clock clock;
    private StepMetrics lastPlotted;
    private long lastAttemptMs;

    PlotSink(Path metrics, Path folder, Clock clock) {
        this.index = new MetricsIndex(metrics);
        this.folder = folder;
        this.clock = clock;
    }

    @Override
    public void update() throws IOException {
        if (Math.abs(clock.millis() - lastAttemptMs) >= INTERVAL_MS) {
            plot();
        }
    }

    @Override
    public void finish() throws IOException {
        plot();
    }

    private void plot() throws IOException {
        index.refresh();
        index.saveBookmark();
        StepMetrics newest = index.latest();
        if (newest.values().isEmpty()) {
            return;
        }
        lastAttemptMs = clock.millis();
        if (!newest.equals(lastPlotted)) {
            RunPlots.write(folder, index);
            lastPlotted = newest;
        }
    }
}
