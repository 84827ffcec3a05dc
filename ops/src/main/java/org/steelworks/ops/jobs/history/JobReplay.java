package org.steelworks.ops.jobs.history;

import java.util.concurrent.CancellationException;
import org.slf4j.LoggerFactory;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.job.RunUpdate;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.jobs.verify.Replay;

/** The replay that a job starts with. Reports it as the reason why the job waits, and ends it on request. Thread-safe. */
public final class JobReplay implements Replay.Listener {

    private final RunRequest request;
    private long percent = -1;
    private boolean cancelling;
    private boolean cancelled;

    public JobReplay(RunRequest request) {
        this.request = request;
    }

    /** Makes the replay fail after its current step. */
    public synchronized void cancel() {
        cancelling = true;
    }

    /** Whether the replay failed because of {@link #cancel}. */
    public synchronized boolean wasCancelled() {
        return cancelled;
    }

    @Override
    public void note(String sentence) {
        LoggerFactory.getLogger(JobReplay.class).info("job {}: {}", request.job(), sentence);
    }

    @Override
    public synchronized void computed(long done, long total) {
        if (cancelling) {
            cancelled = true;
            throw new CancellationException("job " + request.job() + " was stopped during its replay");
        }
        if (done * 100 / total != percent) {
            percent = done * 100 / total;
            request.replyTo()
                    .tell(new RunUpdate.Waiting(
                            done == total ? Reason.NONE : ReasonCode.REPLAYING_PARENT.of(done, total)));
        }
    }
}
