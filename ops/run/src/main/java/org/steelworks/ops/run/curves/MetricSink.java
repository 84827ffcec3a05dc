package org.steelworks.ops.run.curves;

import java.io.IOException;

/** A destination of a run's metrics. It reads {@code metrics.jsonl} from its own position. Blocks on disk I/O. */
interface MetricSink {
    /** Exports new steps. After a failure, the next call continues where this one stopped. */
    void update() throws IOException;

    /** Exports the remaining steps, and releases the sink's resources even if that fails. */
    void finish() throws IOException;
}
