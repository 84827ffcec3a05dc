package org.steelworks.ops.cli.train;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.recipe.yaml.Origin;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.NodeLog;
import org.steelworks.ops.cli.console.ReplayProgress;
import org.steelworks.ops.cli.console.S3Arguments;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.cli.recipe.NewChapterOption;
import org.steelworks.ops.cli.recipe.RecipeAdvice;
import org.steelworks.ops.cli.recipe.RecipeEpochs;
import org.steelworks.ops.cli.recipe.RecipeWarnings;
import org.steelworks.ops.jobs.train.TrainingSettings;
import org.steelworks.ops.node.wiring.JobFollower;
import org.steelworks.ops.node.wiring.LocalNode;
import org.steelworks.ops.node.wiring.ShutdownSignals;
import org.steelworks.ops.node.wiring.TrainJob;
import org.steelworks.ops.platform.machine.CompilerDirectives;
import org.steelworks.ops.platform.machine.CudaDevices;
import org.steelworks.ops.remote.webhook.Webhooks;
import org.steelworks.ops.run.data.ShardCheck;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.RunInputs;
import org.steelworks.ops.run.history.RunOrigin;
import org.steelworks.ops.run.plan.MachineMemory;
import org.steelworks.ops.run.plan.SharedMemoryFolder;
import org.steelworks.ops.run.plan.WorkerNeeds;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.run.recipe.RunThreads;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustText;
import org.steelworks.ops.workflow.train.TimedTraining;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;

/** Trains on an embedded cluster on this machine, and shows the progress on the console. */
public final class LocalTraining {
    @Option(
            names = "--workers",
            paramLabel = "N",
            description = "Number of data-parallel worker processes (default: the recipe's maximum, at most the number"
                    + " of CPU cores).")
    private Integer workers;

    @Option(
            names = "--threads",
            paramLabel = "T",
            description = "Compute threads per worker. On a CPU, the thread count affects the numerical results, so it"
                    + " is part of the run's fingerprint.")
    private Integer threads;

    @Option(names = "--port", paramLabel = "P", description = "Port of the dashboard (default: any free port).")
    private int port;

    @Mixin
    private NewChapterOption chapter;

    private Webhooks webhooks = Webhooks.NONE;
    private volatile Optional<JobView> lastJob = Optional.empty();
    private boolean announcedCpu;

    /** Returns the recipe overrides that the options imply. */
    public List<String> overrides() {
        List<String> overrides = new ArrayList<>();
        if (workers != null) {
            overrides.add("cluster.workers.min=" + workers);
            overrides.add("cluster.workers.max=" + workers);
        }
        if (threads != null) {
            overrides.add("cluster.threads_per_worker=" + threads);
        }
        return overrides;
    }

    /** Whether a folder contains the metrics or ledger of a run. */
    static boolean containsRun(Path folder) {
        return Files.exists(folder.resolve("metrics.jsonl")) || Files.exists(folder.resolve("ledger.jsonl"));
    }

    /** Restart scripts give {@code --resume} at the first start too, so a folder without a run is no error. */
    public static void sayNothingToResume(CommandSpec command, Path folder) {
        command.commandLine().getErr().println("Nothing to resume in " + folder + ": starting a new run");
    }

    /**
     * Trains until the run ends.
     *
     * @param recipe the recipe with the {@link #overrides} applied
     * @param name the recipe's display name
     * @param folder the absolute run folder
     * @return the exit code
     * @throws CommandFailure if the folder holds another run, or the run fails
     * @throws DeviceMissingException if this machine lacks the recipe's device
     */
    public int run(CommandSpec command, Recipe recipe, String name, Path folder) throws Exception {
        return run(command, recipe, name, folder, Optional.empty());
    }

    /** Trains until the run ends, while {@code timing} corrects its step count. */
    public int run(CommandSpec command, Recipe recipe, String name, Path folder, Optional<TimedTraining> timing)
            throws Exception {
        lastJob = Optional.empty();
        // A command with --device has already printed which device it uses.
        if (!announcedCpu
                && recipe.training().train().device() == TrainSpec.Device.CPU
                && command.findOption("--device") == null) {
            announcedCpu = true;
            GpuSetup.detect()
                    .cpuNotice("start a new run with --set train.device=cuda")
                    .ifPresent(Invocation.of(command)::note);
        }
        new ConsoleMirror(command).beforeRun(recipe.training(), folder);
        S3Arguments.fetchForRun(command, recipe.training(), folder);
        requireFittingShards(recipe, folder);
        try (ReplayProgress progress = new ReplayProgress(command, "replaying")) {
            RunOrigin.prepareLocally(recipe, folder, progress);
        }
        Trust start = ModelTrust.at(folder, Long.MAX_VALUE);
        if (start.inherited()) {
            TrustText.warning(folder, start).ifPresent(command.commandLine().getErr()::println);
        }
        RunThreads existingThreads = RunThreads.of(folder, RunRecipes.reader());
        int kernelThreads = kernelThreads(recipe, existingThreads);
        String mismatchError = FolderRecipe.mismatchError(
                folder,
                existingThreads,
                recipeTextForComparison(recipe, existingThreads, kernelThreads),
                RunRecipes.reader());
        if (mismatchError != null) {
            throw new CommandFailure(CommandFailure.USAGE, mismatchError);
        }
        if (RunInputCopies.hasStarted(folder)) {
            RunInputs.check(recipe.resolvedYaml(), folder)
                    .forEach(change -> command.commandLine().getErr().println("warning: " + change));
        }

        int slots = workers != null ? workers : Math.min(recipe.spec().cluster().maxWorkers(), maxLocalWorkers(recipe));
        if (recipe.training().train().device() == TrainSpec.Device.CUDA) {
            GpuBudget firstGpu = DeviceCheck.requireGpu(recipe.training(), slots);
            if (!containsRun(folder)) {
                // Other GPUs may have more free memory than the first, and each worker checks its own GPU.
                DeviceCheck.requireMemory(
                        recipe.training(),
                        slots > 1 ? firstGpu.idle() : firstGpu,
                        command.commandLine().getErr());
            }
        }
        warnOfSharedMemory(
                recipe.training(),
                Math.min(slots, recipe.training().train().leaves()),
                command.commandLine().getErr());
        StringWriter announced = new StringWriter();
        if (containsRun(folder)) {
            RepeatedSteps.of(
                            folder,
                            RunFolder.checkpoints(folder, recipe.training().checkpoint()))
                    .message()
                    .ifPresent(command.commandLine().getErr()::println);
        } else {
            RecipeAdvice.of(recipe)
                    .forEach(advice -> command.commandLine().getErr().println("warning: " + advice));
            RecipeWarnings.print(recipe, RecipeWarnings.localCpus(recipe, slots, 1), new PrintWriter(announced));
            announced.toString().lines().forEach(command.commandLine().getErr()::println);
            if (!recipe.spec().kind().isFineTuning()) {
                // A fine-tuning run reports its epoch count later, once its examples are tokenized.
                RecipeEpochs.ofJob(recipe).forEach(command.commandLine().getErr()::println);
            }
        }
        LocalNode.Options options = LocalNode.Options.embedded(
                folder.resolve("node"),
                slots,
                kernelThreads,
                port,
                TrainingSettings.withNewChapter(chapter.requested()));
        NodeLog.redirectTo(options.dir());
        CompilerDirectives.applyBesideWorkers();
        try (LocalNode node = LocalNode.start(options, webhooks);
                StatusLine status = Invocation.of(command).status();
                ConsoleTracker tracker = new ConsoleTracker(node.trackers(), recipe, folder, status)) {
            command.commandLine().getErr().println("Dashboard " + node.url() + ", token in " + node.tokenFile());
            ConsoleProgress progress = new ConsoleProgress(status, announced.toString());
            ConsoleJobs jobs = new ConsoleJobs(node, name, folder, slots, existingThreads, progress, status);
            JobView finalStatus =
                    timing.isPresent() ? timing.get().train(node, recipe, jobs) : jobs.run(recipe, progress);
            tracker.ended(finalStatus);
            String mirror = recipe.training().checkpoint().mirror();
            if (mirror != null && finalStatus.state() == JobState.SUCCEEDED && !progress.hadEvents()) {
                new ConsoleMirror(command).syncFinished(folder, mirror);
            }
            if (finalStatus.state() == JobState.SUCCEEDED && !progress.hadEvents()) {
                RepeatedSteps.of(
                                folder,
                                RunFolder.checkpoints(folder, recipe.training().checkpoint()))
                        .warningAfterSuccess(folder)
                        .ifPresent(command.commandLine().getErr()::println);
            }
            return exitCode(command, finalStatus);
        } catch (ShutdownSignals.ShutdownRequested interruption) {
            command.commandLine().getErr().println("Interrupted; continue with " + resumeOption(command, folder));
            return interruption.exitCode();
        }
    }

    /** Returns the option that resumes this command's run, or a whole command if it has no such option. */
    private static String resumeOption(CommandSpec command, Path folder) {
        return command.findOption("--resume") != null
                ? "--resume"
                : "steel train " + folder.resolve(RunFolder.RECIPE) + " --dir " + folder + " --resume";
    }

    /** Refuses a new run before its starting model is copied. The run itself would fail with the same message. */
    private static void requireFittingShards(Recipe recipe, Path folder) {
        try {
            if (!containsRun(folder)) {
                new ShardCheck(recipe, folder).tokens();
            }
        } catch (RecipeException e) {
            throw new CommandFailure(CommandFailure.FAILED, e.getMessage(), e);
        }
    }

    /** @param existingThreads null for a new run */
    private record ConsoleJobs(
            LocalNode node,
            String name,
            Path folder,
            int slots,
            RunThreads existingThreads,
            ConsoleProgress progress,
            StatusLine status)
            implements TimedTraining.Jobs {
        @Override
        public JobView run(Recipe recipe, JobFollower.Listener listener) throws InterruptedException {
            // the recorded recipe keeps the initial thread count; the chapters record the current one
            String text = existingThreads == null
                    ? recipe.resolvedYaml()
                    : RunThreads.withThreads(recipe.resolvedYaml(), existingThreads.recorded());
            return new TrainJob(node, text, recipe.training().train().steps(), name, folder, slots)
                    .runUntilSignal(listener, status::println);
        }

        @Override
        public JobFollower.Listener display(Recipe recipe) {
            progress.beginJob();
            return progress;
        }

        @Override
        public void println(String line) {
            status.println(line);
        }
    }

    /**
     * Returns the threads per worker. A resumed run keeps its current count, unless the option or the recipe changes
     * it.
     */
    private int kernelThreads(Recipe recipe, RunThreads existingThreads) {
        int requested = recipe.spec().cluster().threadsPerWorker();
        boolean isDefault = recipe.settings().stream()
                .anyMatch(setting -> setting.key().equals(FixedRecipeKeys.THREADS)
                        && setting.origin().kind() == Origin.Kind.BUILT_IN);
        // GPU runs started by earlier releases used a different default thread count.
        boolean usesGpuDefault = isDefault && recipe.training().train().device() == TrainSpec.Device.CUDA;
        return threads == null && existingThreads != null && (usesGpuDefault || requested == existingThreads.recorded())
                ? existingThreads.current()
                : requested;
    }

    /**
     * Returns the resolved recipe text to compare with the existing run's. A changed thread count is ignored if a new
     * chapter was requested.
     */
    private String recipeTextForComparison(Recipe recipe, RunThreads existingThreads, int kernelThreads) {
        boolean mayChangeThreads = chapter.requested() && existingThreads != null;
        return RunThreads.withThreads(
                recipe.resolvedYaml(), mayChangeThreads ? existingThreads.current() : kernelThreads);
    }

    /** Returns the number of workers that this machine supports: one per GPU, or one per core on CPUs. */
    private static int maxLocalWorkers(Recipe recipe) {
        return recipe.training().train().device() == TrainSpec.Device.CUDA
                ? Math.max(1, CudaDevices.detect().names().size())
                : Runtime.getRuntime().availableProcessors();
    }

    /** Whether the last run finished all its steps. */
    public boolean succeeded() {
        return lastJob.filter(job -> job.state() == JobState.SUCCEEDED).isPresent();
    }

    /** The final state of the last run's job, or empty if it has not ended. */
    Optional<JobView> lastJob() {
        return lastJob;
    }

    /** Sends the alerts of later runs to these webhooks. */
    void sendAlertsTo(Webhooks receivers) {
        webhooks = receivers;
    }

    private int exitCode(CommandSpec command, JobView finalStatus) {
        lastJob = Optional.of(finalStatus);
        TrustText.warning(finalStatus.dir(), ModelTrust.at(Path.of(finalStatus.dir()), Long.MAX_VALUE))
                .ifPresent(command.commandLine().getErr()::println);
        if (finalStatus.state() == JobState.SUCCEEDED) {
            command.commandLine()
                    .getErr()
                    .println("Done: step " + finalStatus.step() + ", files in " + finalStatus.dir());
            return 0;
        }
        if (finalStatus.state() == JobState.STOPPED) {
            command.commandLine()
                    .getErr()
                    .println("Stopped at step " + finalStatus.step() + "; continue with "
                            + resumeOption(command, Path.of(finalStatus.dir())));
            return 0;
        }
        throw new CommandFailure(
                CommandFailure.FAILED, "the run failed at step " + finalStatus.step() + ": " + finalStatus.reason());
    }

    private static void warnOfSharedMemory(RunSpec.Training run, int workers, PrintWriter err) {
        if (workers > 1) {
            MemoryPlan worker =
                    WorkerNeeds.of(run, workers, run.data().sequenceLength(), 0).host();
            SharedMemoryFolder.ofThisMachine()
                    .warning(workers, new MachineMemory(run, worker, workers, workers).requiredSharedBytes())
                    .ifPresent(warning -> err.println("warning: " + warning));
        }
    }
}
