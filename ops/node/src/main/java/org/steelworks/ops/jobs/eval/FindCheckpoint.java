package org.steelworks.ops.jobs.eval;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.checkpoint.catalog.CheckpointLocation;
import org.steelworks.checkpoint.huggingface.ModelKind;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.history.JobReplay;
import org.steelworks.ops.run.history.StepFiles;

/**
 * Finds and verifies the checkpoint that an evaluation scores. It replays the run if the model is named as {@code RUN@STEP}.
 *
 * @param replayed the folder for a replayed model
 */
record FindCheckpoint(JobId job, Path model, Path replayed, boolean confined) implements ChildTask<Path> {
    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "reading the model " + model;
    }

    @Override
    public Path run(TaskProgress progress) throws IOException {
        Path resolvedModel = model;
        Optional<StepName> step = StepName.of(model);
        if (step.isPresent()) {
            Disk.delete(replayed);
            Files.createDirectories(replayed.getParent());
            Path stepDir = replayed.resolve(Path.of(step.get().toString()).getFileName());
            resolvedModel = StepFiles.model(
                    step.get(), confined, () -> Files.createDirectories(stepDir), new JobReplay(job, progress));
        }
        return isCheckpointLocation(resolvedModel)
                ? Path.of(CheckpointLocation.find(resolvedModel).checkpoint().name())
                : resolvedModel;
    }

    static boolean isCheckpointLocation(Path model) {
        return Files.isDirectory(model) && !ModelKind.of(model).hasConfiguration();
    }
}
