package org.steelworks.core.home;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.jobfiles.JobFolder;

/** What the scheduler needs to know about the files in jobs' folders. All methods except the first block on I/O. */
public interface FolderSite {
    ClusterHome home();

    /** Whether the run in a folder has a step. */
    boolean hasSteps(Path dir);

    /** Returns the folder that should have the progress of a job with steps, but lacks it. */
    Optional<Path> lostFolder(JobFolder job);

    /** Whether a mirror of the job has a checkpoint, from which its run restores the folder. */
    boolean canRestore(JobFolder job) throws IOException;

    /** Updates the paths in a job's folder, if it exists. An interrupted call can be repeated. */
    void relocate(Path dir, Relocation relocation) throws IOException;
}
