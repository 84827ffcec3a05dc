package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.List;

/** Redraws a run's plots at intervals, and saves the bookmarks with which its curves load quickly. */
final class PlotSink implements MetricSink {
    private static final long INTERVAL_MS = 10_000;

    private final MetricsHistory history;
    private final MetricsIndex index;
    private final Path folder;
    private final Clock clock;
    private StepMetrics lastPlotted;
    private long lastAttemptMs;

    PlotSink(Path metrics, Path folder, Clock clock) {
        this.history = new MetricsHistory(metrics);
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
        history.refresh();
        history.saveBookmark();
        index.refresh();
        index.saveBookmark();
        List<StepMetrics> points = history.points();
        if (points.isEmpty()) {
            return;
        }
        lastAttemptMs = clock.millis();
        StepMetrics newest = points.get(points.size() - 1);
        if (!newest.equals(lastPlotted)) {
            RunPlots.write(folder, points);
            lastPlotted = newest;
        }
    }
}
