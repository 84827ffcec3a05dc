package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.nio.file.Path;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.inputs.InputCheck;
import org.steelworks.ops.run.inputs.InputResolver;

/** Reports a job's restore, and checks the paths that the restored files refer to. */
class JobRestoreListener implements MirrorRestore.Listener {
    private final InputCheck access;
    private final TaskProgress progress;

    /** @param access null if the job may use any file */
    JobRestoreListener(InputCheck access, TaskProgress progress) {
        this.access = access;
        this.progress = progress;
    }

    @Override
    public void progress(Reason reason) {
        progress.report(reason);
    }

    @Override
    public void checkRun(Path staged) throws IOException {
        if (access != null) {
            new InputResolver(access, HubSettings.ofProcess(), progress).restoredRun("checkpoint.mirror", staged);
        }
    }
}
