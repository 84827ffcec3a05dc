package org.steelworks.ops.run.curves;

import java.io.IOException;
import java.nio.file.Path;

/** Reports steps to the node's meters. It starts at the end of the file, because earlier steps were counted before. */
final class MeterSink implements MetricSink {
    private final MetricsTail tail;
    private final String job;
    private final StepListener meters;
    private boolean started;

    MeterSink(Path metrics, String job, StepListener meters) {
        this.tail = new MetricsTail(metrics);
        this.job = job;
        this.meters = meters;
    }

    @Override
    public void update() throws IOException {
        if (!started) {
            tail.skipTowards(Long.MAX_VALUE);
            tail.read(() -> {}, step -> {});
            started = true;
        }
        tail.read(() -> {}, step -> meters.onStep(job, step));
    }

    /** The meters of an ended run are removed, so they do not need its remaining steps. */
    @Override
    public void finish() {
        meters.onEnded(job);
    }
}
