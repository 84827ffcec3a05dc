package org.steelworks.ops.transfer.mirror;

import java.io.IOException;
import java.util.Set;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.s3.S3Settings;

/**
 * Downloads and verifies the newest usable checkpoint in {@code (validStep, maxStep]} for {@link MirrorResume#fetchNewer}.
 * Its partial results are the reasons for the run's events.
 */
record FetchCheckpoint(Mirror mirror, S3Settings settings, long validStep, long maxStep)
        implements ChildTask<FetchCheckpoint.Result> {
    /** @param damagedKeys the mirror's checkpoints that failed their verification */
    record Result(boolean restored, Set<String> damagedKeys) {}

    boolean wants(long step) {
        return validStep < step && step <= maxStep;
    }

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "restoring a checkpoint of " + mirror.dir() + " from " + mirror.url();
    }

    @Override
    public Result run(TaskProgress progress) throws IOException {
        return new MirrorResume(mirror, () -> settings).download(this::wants, progress);
    }
}
