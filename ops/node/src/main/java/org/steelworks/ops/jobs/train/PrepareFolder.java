package org.steelworks.ops.jobs.train;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.row.ReportLine;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.remote.s3.FetchInputs;
import org.steelworks.ops.remote.s3.S3Input;
import org.steelworks.ops.run.finetune.QuantizationCheck;
import org.steelworks.ops.run.finetune.ReferencePass;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.history.EarlierAttempt;
import org.steelworks.ops.run.history.JobReplay;
import org.steelworks.ops.run.history.RunInputs;
import org.steelworks.ops.run.history.RunOrigin;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.tokens.RunTokens;

/**
 * Writes the initial model and the tokenized examples into a run's folder. Safe to retry after an interruption.
 *
 * @param firstLaunch whether the job has never run, so that no worker has state of it
 * @param restricted whether the job may use only the files that passed its access check
 * @param newest the version with which a new run starts
 * @param referenceScores the reference log-probabilities requested by an earlier {@link ReferencePass.ScoresMissing}, or null
 */
record PrepareFolder(
        JobId job,
        Recipe recipe,
        Path dir,
        boolean confined,
        boolean firstLaunch,
        boolean restricted,
        Arithmetic newest,
        ReferencePass.Scored referenceScores)
        implements ChildTask<PrepareFolder.Prepared> {
    /**
     * The prepared run.
     *
     * @param report the warnings about a new fork, and a summary of the examples if they were just tokenized
     * @param inputChanges a warning for each input that has changed since the run began
     * @param quantization a warning about the quantized starting model, or {@link Reason#NONE}
     */
    record Prepared(
            RunSpec.Training spec,
            Arithmetic arithmetic,
            List<ReportLine> report,
            List<String> inputChanges,
            Reason quantization) {}

    @Override
    public ChildTask.Kind kind() {
        return ChildTask.Kind.JOB;
    }

    @Override
    public String activity() {
        return "preparing " + dir + " from "
                + (recipe.training().fork() == null
                        ? Objects.toString(
                                recipe.training().model().init(),
                                recipe.training().model().config())
                        : recipe.training().fork().run());
    }

    @Override
    public Prepared run(TaskProgress progress) throws IOException {
        String error = FolderRecipe.mismatchError(dir, recipe.resolvedYaml(), RunRecipes.reader());
        if (error != null) {
            throw new IOException(error);
        }
        fetchInputs(progress);
        if (firstLaunch && referenceScores == null && EarlierAttempt.discardIfOutdated(recipe, dir, restricted)) {
            fetchInputs(progress);
        }
        JobReplay origin = new JobReplay(job, progress);
        RunOrigin.prepare(recipe, dir, confined, origin);
        boolean wasEncoded = TuningRun.isPrepared(dir);
        List<String> inputChanges = wasEncoded || RunInputCopies.hasStarted(dir)
                ? RunInputs.accept(recipe.resolvedYaml(), dir, restricted)
                : List.of();
        RunSpec.Training requested = RunTokens.beforeShards(recipe, dir).training();
        RunSpec.Training spec = TuningRun.prepare(
                confined ? requested.asConfined() : requested,
                dir,
                newest,
                new EncodingProgress(recipe.training(), progress),
                referenceScores);
        List<ReportLine> report = new ArrayList<>(origin.warnings());
        if (!wasEncoded) {
            report.addAll(TuningRun.examples(spec, dir));
        }
        return new Prepared(
                spec, TuningRun.firstArithmetic(spec, dir), report, inputChanges, QuantizationCheck.warning(spec, dir));
    }

    private void fetchInputs(TaskProgress progress) throws IOException {
        new FetchInputs(S3Input.neededAtStart(recipe.training(), TuningRun.isPrepared(dir))).run(progress);
    }
}
