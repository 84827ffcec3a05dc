package org.steelworks.ops.transfer.mirror;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.CheckpointSpec;
import org.steelworks.ops.run.folder.RunFolder;

/**
 * A run folder and its mirror, a backup in S3.
 *
 * @param checkpoints the folder of the run's checkpoints
 * @param heartbeat the {@link Heartbeat} interval, which is also the initial retry backoff
 * @param submitter the token that submitted the run, or null for a local command
 */
public record Mirror(S3Url url, Path dir, Path checkpoints, Duration heartbeat, JobOwner submitter) {
    private static final Duration HEARTBEAT = Duration.ofSeconds(5);

    public Mirror(S3Url url, Path dir, Path checkpoints) {
        this(url, dir, checkpoints, HEARTBEAT);
    }

    Mirror(S3Url url, Path dir, Path checkpoints, Duration heartbeat) {
        this(url, dir, checkpoints, heartbeat, null);
    }

    public Mirror submittedBy(JobOwner token) {
        return new Mirror(url, dir, checkpoints, heartbeat, token);
    }

    /** Returns the run's mirror, or empty if the recipe does not set {@code checkpoint.mirror}. */
    public static Optional<Mirror> of(Path dir, CheckpointSpec spec) {
        return Optional.ofNullable(spec.mirror())
                .map(url -> new Mirror(S3Url.parse(url), dir, RunFolder.checkpoints(dir, spec)));
    }
}
