package org.steelworks.ops.node.metrics;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.LruMap;

/**
 * Reads and caches the per-operator counts shown on the pages of preprocessing jobs. Thread-safe. Blocks on disk I/O.
 */
public final class OperatorTables {
    private static final Logger LOG = LoggerFactory.getLogger(OperatorTables.class);
    private static final int MAX_JOBS = 20;

    private static final class JobCounts {
        private final OperatorCounts reader;
        private List<OperatorCounts.Count> last = List.of();
        private String failure = "";

        JobCounts(Path dir) {
            reader = new OperatorCounts(dir);
        }
    }

    private final Map<JobId, JobCounts> jobs = new LruMap<>(MAX_JOBS);

    /**
     * Returns the most recent counts that were read successfully. A persistent failure is logged only once, because
     * pages refresh automatically.
     */
    public synchronized List<OperatorCounts.Count> of(JobId job, Path dir) {
        JobCounts counts = jobs.computeIfAbsent(job, id -> new JobCounts(dir));
        try {
            counts.last = counts.reader.current();
            counts.failure = "";
        } catch (IOException e) {
            if (!counts.failure.equals(e.toString())) {
                counts.failure = e.toString();
                LOG.warn(
                        "The operator counts of job {} in {} cannot be read, so its page is not up to date: {}",
                        job,
                        dir,
                        counts.failure);
            }
        }
        return counts.last;
    }
}
