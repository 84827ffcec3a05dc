package org.steelworks.ops.jobs.train;

import java.nio.file.Path;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.RowsProgress;
import org.steelworks.ops.platform.child.TaskProgress;

/** Reports the progress of tokenizing a job's examples once per second. */
final class EncodingProgress implements RowsProgress {
    private static final long REPORT_INTERVAL_NS = 1_000_000_000L;

    private final RunSpec.Training spec;
    private final TaskProgress progress;
    private long lastReportNs = System.nanoTime();
    private long rows;

    EncodingProgress(RunSpec.Training spec, TaskProgress progress) {
        this.spec = spec;
        this.progress = progress;
    }

    @Override
    public void onFileStart(Path file) {
        progress.activity("encoding " + file + " for the model " + spec.model().init());
    }

    @Override
    public void onRowDone() {
        rows++;
        if (System.nanoTime() - lastReportNs >= REPORT_INTERVAL_NS) {
            lastReportNs = System.nanoTime();
            progress.report(
                    (spec.traits().precomputesReference() ? ReasonCode.SCORING_REFERENCE : ReasonCode.ENCODING_EXAMPLES)
                            .of(rows));
        }
    }
}
