package org.steelworks.core.home;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.jobfiles.JobFolder;
import org.steelworks.core.s3.S3Url;

/** What the scheduler needs to know about the files of jobs. All methods except the first block on I/O. */
public interface FolderSite {
    ClusterHome home();

    /** Whether a job's folder shows that work has begun in it. */
    boolean hasProgress(JobFolder job);

    /** Returns the folder of a training run's checkpoints if the run has saved one since a time, and none is there. */
    Optional<Path> lostCheckpoints(JobFolder job, long sinceMs) throws IOException;

    /** Whether a mirror has a checkpoint, from which a run restores its folder. */
    boolean canRestoreFrom(S3Url mirror) throws IOException;

    /** Updates the paths in a job's folder, if it exists. An interrupted call can be repeated. */
    void relocate(Path dir, Relocation relocation) throws IOException;
}
