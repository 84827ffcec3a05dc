package org.steelworks.ops.run.files;

import java.io.IOException;
import java.util.function.Consumer;
import org.steelworks.core.run.machine.RunNotice;

/** A second place that may have checkpoints which a run's disk has lost. */
public interface CheckpointBackup {
    CheckpointBackup NONE = (validStep, maxStep, required, events) -> false;

    /**
     * Copies the newest usable checkpoint in {@code (validStep, maxStep]} to the disk, and returns whether there was
     * one. Blocks. The caller holds the folder's lock.
     *
     * @param validStep the step of the newest valid checkpoint on the disk, or 0
     * @param required whether to fail if the disk has lost checkpoints and the backup cannot be read
     * @param events called by one thread at a time, and only until the method returns
     */
    boolean fetchNewer(long validStep, long maxStep, boolean required, Consumer<RunNotice> events) throws IOException;
}
