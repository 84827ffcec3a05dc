package org.steelworks.ops.node.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.RecentMap;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.run.curves.MetricsHistory;
import org.steelworks.ops.run.curves.StepMetrics;

/** The curves of the runs that somebody looks at; the one longest not looked at goes. Thread-safe; blocks on the disk. */
public final class RunCurves {
    private static final int MAX_OPEN = 64;

    private final Map<String, MetricsHistory> open = new RecentMap<>(MAX_OPEN);

    /** The steps of a job's run as of now, thinned out where there are many. */
    public List<StepMetrics> points(JobView job) {
        MetricsHistory history;
        synchronized (open) {
            history = open.computeIfAbsent(job.dir(), dir -> new MetricsHistory(Path.of(dir, RunFileReader.METRICS)));
        }
        try {
            history.refresh();
        } catch (IOException e) {
            throw new UncheckedIOException("the metrics of job " + job.id() + " cannot be read", e);
        }
        return history.points();
    }
}
