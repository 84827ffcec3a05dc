package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.s3.S3Settings;
import org.steelworks.ops.run.inputs.InputCheck;

/**
 * Runs {@link MirrorResume#repair} for a job.
 *
 * @param access see {@link RestoreRun#access}
 */
public record RepairRun(Mirror mirror, long steps, InputCheck access) implements ChildTask<Reason> {
    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "restoring " + mirror.dir() + " from " + mirror.url();
    }

    @Override
    public Reason run(TaskProgress progress) throws IOException {
        return new MirrorResume(mirror, S3Settings::ofEnvironment)
                .repair(steps, new JobRestoreListener(access, progress));
    }
}
