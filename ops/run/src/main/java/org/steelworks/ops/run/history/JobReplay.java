package org.steelworks.ops.run.history;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.finetune.row.ReportLine;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.replay.Replay;

/** Forwards the progress of a job's initial replay to a {@link TaskProgress}. Thread-safe. */
public final class JobReplay implements Replay.Listener {
    private final JobId job;
    private final TaskProgress progress;
    private final List<ReportLine> warnings = new CopyOnWriteArrayList<>();
    private long percent = -1;
    private Reason reason = Reason.NONE;

    public JobReplay(JobId job, TaskProgress progress) {
        this.job = job;
        this.progress = progress;
    }

    @Override
    public void note(String sentence) {
        progress.note("job " + job + ": " + sentence);
    }

    @Override
    public void warn(String sentence) {
        warnings.add(ReportLine.warning(sentence));
    }

    /** The warnings so far, which belong into the job's events. */
    public List<ReportLine> warnings() {
        return List.copyOf(warnings);
    }

    @Override
    public synchronized void onProgress(long done, long total) {
        if (done * 100 / total != percent) {
            percent = done * 100 / total;
            reason = done == total ? Reason.NONE : ReasonCode.REPLAYING_PARENT.of(done, total);
        }
        // each report is also a point at which the replay can be cancelled
        progress.report(reason);
    }
}
