package org.steelworks.ops.node.http;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.steelworks.core.io.LruMap;
import org.steelworks.core.job.JobView;
import org.steelworks.ops.run.curves.MetricsIndex;

/** An LRU cache of the metric indexes of runs. Thread-safe. Blocks on disk I/O. */
public final class RunCurves {
    private static final int MAX_OPEN = 32;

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
}
