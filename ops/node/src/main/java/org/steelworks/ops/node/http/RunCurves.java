package org.steelworks.ops.node.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.LruMap;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.run.curves.MetricsHistory;
import org.steelworks.ops.run.curves.MetricsIndex;
import org.steelworks.ops.run.curves.StepMetrics;

/** An LRU cache of the metric histories of runs. Thread-safe. Blocks on disk I/O. */
public final class RunCurves {
    private static final int MAX_OPEN = 32;

    private final Map<String, MetricsHistory> histories = new LruMap<>(MAX_OPEN);
    private final Map<String, MetricsIndex> indexes = new LruMap<>(MAX_OPEN);

    /** Returns a run's index, brought up to date. A link counts as a missing file, because the job's owner may have made it. */
    public MetricsIndex index(JobView job) {
        Path file = Path.of(job.dir(), RunFileReader.METRICS);
        MetricsIndex index;
        synchronized (indexes) {
            index = indexes.computeIfAbsent(job.dir(), dir -> new MetricsIndex(file));
        }
        try {
            if (!Files.isSymbolicLink(file)) {
                index.refresh();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the metrics of job " + job.id() + " cannot be read", e);
        }
        return index;
    }

    /** Returns a run's current step metrics, downsampled if there are many. */
    List<StepMetrics> points(JobView job) {
        MetricsHistory history;
        synchronized (histories) {
            history = histories.computeIfAbsent(
                    job.dir(), dir -> new MetricsHistory(Path.of(dir, RunFileReader.METRICS)));
        }
        try {
            history.refresh();
        } catch (IOException e) {
            throw new UncheckedIOException("the metrics of job " + job.id() + " cannot be read", e);
        }
        return history.points();
    }
}
