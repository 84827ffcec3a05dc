package org.steelworks.ops.node.dashboard.page;

import java.io.IOException;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.job.JobView;

/** Reads a job's files for a page. Blocks on disk I/O. */
public final class JobFolder {
    private static final Logger LOG = LoggerFactory.getLogger(JobFolder.class);

    public interface Reader<T> {
        T read(Path dir) throws IOException;
    }

    private JobFolder() {}

    /**
     * Reads from a job's folder. On failure, logs a warning and returns the fallback, so that the rest of the page is
     * still shown.
     */
    public static <T> T read(JobView job, T fallback, Reader<T> reader) {
        try {
            return reader.read(Path.of(job.dir()));
        } catch (IOException e) {
            LOG.warn("A file of job {} is not shown on its page: {}", job.id(), e.toString());
            return fallback;
        }
    }
}
