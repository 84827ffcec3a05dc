package org.steelworks.ops.remote.hub;

import java.io.IOException;
import java.util.function.Consumer;
import org.steelworks.core.hub.HubDataUse;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.platform.child.TaskProgress;

/** Downloads a job's data set in a child process, because the job decides the size of its listing and its card. */
public record FetchDataset(HubSettings settings, HubDataUse use) implements ChildTask<Boolean> {
    private static final long REPORT_INTERVAL_NS = 1_000_000_000L;

    /** Starts no process if the data is cached. Interrupting the calling thread cancels the download. */
    public void runIfMissing(ChildTasks tasks, Consumer<String> messages) throws IOException {
        if (!new HubDatasets(settings, HubProgress.NONE)
                .view(use.data(), use.part())
                .isComplete()) {
            tasks.run(this, new TaskListener() {
                @Override
                public void queued(int running) {
                    messages.accept("waiting to download " + use.data());
                }

                @Override
                public void progress(Reason progress) {
                    messages.accept(progress.english());
                }
            });
        }
    }

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "downloading " + use.data();
    }

    @Override
    public Boolean run(TaskProgress progress) throws IOException {
        HubProgress reports = new HubProgress() {
            private long reportedNs = System.nanoTime() - REPORT_INTERVAL_NS;

            @Override
            public void onBytes(HubName name, long done, long total) {
                if (System.nanoTime() - reportedNs >= REPORT_INTERVAL_NS) {
                    reportedNs = System.nanoTime();
                    progress.report(
                            Reason.plain(activity() + ": " + Hub.formatSize(done) + " of " + Hub.formatSize(total)));
                }
            }

            @Override
            public void note(String message) {
                progress.note(message);
                progress.report(Reason.plain(message));
            }
        };
        new HubDatasets(settings, reports).fetch(use.data(), use.part());
        return true;
    }
}
