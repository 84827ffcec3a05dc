package org.steelworks.ops.node.wiring;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.Behavior;
import org.slf4j.LoggerFactory;
import org.steelworks.core.device.Finding;
import org.steelworks.core.device.Trust;
import org.steelworks.core.health.ActorHealth;
import org.steelworks.core.home.FolderSite;
import org.steelworks.core.id.JobId;
import org.steelworks.core.id.RunId;
import org.steelworks.core.io.Daemons;
import org.steelworks.core.job.DataRequest;
import org.steelworks.core.job.DownloadRequest;
import org.steelworks.core.job.JobInputs;
import org.steelworks.core.job.JobOwner;
import org.steelworks.core.job.RecipeSource;
import org.steelworks.core.job.RunCommand;
import org.steelworks.core.job.RunLauncher;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.ops.jobs.eval.EvalJob;
import org.steelworks.ops.jobs.eval.ReportedRun;
import org.steelworks.ops.jobs.eval.VerifyJob;
import org.steelworks.ops.jobs.pipeline.PipelineJob;
import org.steelworks.ops.jobs.prepare.PrepareJob;
import org.steelworks.ops.jobs.train.TrainingLauncher;
import org.steelworks.ops.node.access.AccessControl;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.data.StoppedRunData;
import org.steelworks.ops.run.files.AuditFile;
import org.steelworks.ops.run.files.JobEventWriter;
import org.steelworks.ops.run.files.RunLog;
import org.steelworks.ops.run.files.RunObservation;
import org.steelworks.ops.run.folder.RunDataFile;
import org.steelworks.ops.run.inputs.ReadRecipe;
import org.steelworks.ops.transfer.download.DownloadHost;
import org.steelworks.ops.transfer.mirror.MirrorMarks;

/**
 * Launches the actor that matches a recipe's kind.
 *
 * @param waitsForFolders false on the node of a single command, which fails if its folder is in use
 */
record RunDirector(
        TrainingLauncher.NodeServices services,
        AccessControl access,
        ChildTasks tasks,
        MirrorMarks mirrors,
        DownloadHost.Copies copies,
        boolean waitsForFolders,
        Optional<FolderSite> folders)
        implements RunLauncher {

    @Override
    public Behavior<RunCommand> monitored(JobId job, Behavior<RunCommand> run) {
        return ActorHealth.monitored("job run", job.value(), run);
    }

    @Override
    public Behavior<RunCommand> launch(RunRequest request) {
        return FolderGate.before(request, waitsForFolders ? FolderGate.LIMIT : Duration.ZERO, () -> run(request));
    }

    @Override
    public void fetchFolder(Path dir) {
        copies.fetch(dir);
    }

    private Behavior<RunCommand> run(RunRequest request) {
        return switch (request.recipe().spec().kind()) {
            case PRETRAIN, SFT, DPO, GRPO ->
                ReportedRun.launch(request, this::train, services.watcher(), services.clock());
            case EVAL -> EvalJob.launch(request, services.watcher(), services.clock());
            case VERIFY -> VerifyJob.launch(request, services.watcher(), services.clock());
            case PIPELINE -> PipelineJob.launch(request, services.watcher(), services.clock());
            case PREPARE -> PrepareJob.launch(request, services.watcher(), services.clock());
        };
    }

    private Behavior<RunCommand> train(RunRequest request) {
        return TrainingLauncher.launch(
                request,
                services,
                () -> request.inputs() == null ? null : access.restoreCheck(request.dir(), request.inputs()));
    }

    @Override
    public boolean isJoinable() {
        return services.localFeedNode().joinable();
    }

    @Override
    public void requireInputs(String recipe, Path dir, JobOwner owner, JobInputs inputs) throws IOException {
        tasks.run(access.startCheck(recipe, dir, owner, inputs));
    }

    @Override
    public Recipe read(RecipeSource source, RecipeReader recipes) throws IOException {
        return tasks.run(new ReadRecipe(source));
    }

    @Override
    public Behavior<RunCommand> downloadAndLaunch(DownloadRequest request) {
        return DownloadingRun.launch(request, HubSettings.ofProcess());
    }

    @Override
    public Behavior<Void> changeData(DataRequest request) {
        return StoppedRunData.changeBehavior(request);
    }

    @Override
    public List<Path> addedData(Path dir) throws IOException {
        return RunDataFile.addedPaths(dir);
    }

    @Override
    public Optional<Review> review(Path dir, List<Finding> findings) throws IOException {
        Optional<Review> review = AuditFile.review(dir, findings);
        if (review.isPresent() && review.get().stored() && review.get().trust().isMarked()) {
            mirrors.copyLater(dir);
        }
        return review;
    }

    @Override
    public Optional<Trust> assess(Path dir, List<Finding> findings) throws IOException {
        return AuditFile.assess(dir, findings);
    }

    @Override
    public void stoppedWhilePaused(JobId job, Path dir, long fence, Reason cause) {
        Daemons.start("steel-job-end", () -> noteEnd(job, dir, fence, cause));
    }

    private void noteEnd(JobId job, Path dir, long fence, Reason cause) {
        if (Files.exists(dir.resolve(RunLog.FILE))) {
            try (JobEventWriter events = JobEventWriter.open(dir, fence)) {
                new RunLog(dir, services.clock())
                        .andThen(events)
                        .accept(new RunObservation.JobNotice(
                                new RunId(job.value()), services.clock().instant(), "ended", "", cause));
            } catch (IOException e) {
                LoggerFactory.getLogger(RunDirector.class)
                        .warn(
                                "The end of job {} cannot be noted in {}; stop the evaluations that follow it",
                                job,
                                dir,
                                e);
            }
        }
    }
}
