package org.steelworks.ops.run.history;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.id.JobId;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.replay.RecordedRun;
import org.steelworks.ops.run.replay.ReplayStage;
import org.steelworks.ops.run.replay.StepReplay;

/**
 * Finds the stages that a fork's workers must replay before the fork's first new step.
 *
 * @param digest the fork's recipe digest
 * @param newChapter whether the workers' fingerprint may differ from the parent's; if so, this task replays the steps
 *     itself
 */
public record PlanForkReplay(
        JobId job, RunSpec.Training spec, Path dir, String digest, boolean confined, boolean newChapter)
        implements ChildTask<List<ReplayStage>> {
    /** Whether the run is a fork that has no checkpoint at its fork step yet. Blocks on disk I/O. */
    public boolean isNeeded() throws IOException {
        return spec.fork() != null
                && FolderRecipe.steps(dir) == spec.fork().step()
                && new CheckpointCatalog(new DirectoryStore(checkpoints())).newestStep()
                        < spec.fork().step();
    }

    private Path checkpoints() {
        return RunFolder.checkpoints(dir, spec.checkpoint());
    }

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "preparing the replay in " + dir;
    }

    @Override
    public List<ReplayStage> run(TaskProgress progress) throws IOException {
        try (RecordedRun fork = RecordedRun.open(dir, checkpoints(), confined)) {
            StepReplay replay = StepReplay.ofFork(fork, digest);
            if (!newChapter) {
                return replay.stages();
            }
            StepFiles.writeCheckpoint(replay, checkpoints(), new JobReplay(job, progress));
            return List.of();
        }
    }
}
