package org.steelworks.ops.run.report;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Optional;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.id.JobId;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.example.ExampleSplit;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.platform.child.ChildTask;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskProgress;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.history.JobReplay;
import org.steelworks.ops.run.history.RunInputs;
import org.steelworks.ops.run.history.StepFiles;
import org.steelworks.ops.run.recipe.ReportSettings;
import org.steelworks.ops.run.recipe.RunRecipes;

/**
 * Computes the {@link RunReport} of a finished run, and returns it as JSON. It writes nothing into the run's folder.
 *
 * @param recipe the resolved text, which names the source files
 * @param dir the run's folder
 * @param confined whether a reward program runs without the node's tokens
 * @param hasDevice whether this process may use a device of the run's kind. Otherwise it uses the CPU
 */
public record ReportTask(String job, String recipe, String dir, boolean confined, boolean hasDevice)
        implements ChildTask<String> {
    @Override
    public Kind kind() {
        return Kind.JOB;
    }

    @Override
    public String activity() {
        return "comparing the models of " + dir;
    }

    @Override
    public String run(TaskProgress progress) throws IOException {
        Path scratch = Files.createTempDirectory("steel-report");
        try {
            return new RunReport(compare(scratch, progress), null).json().toString();
        } catch (InterruptedException e) {
            throw ChildTasks.interrupted(this);
        } finally {
            Disk.delete(scratch);
        }
    }

    private Comparison compare(Path scratch, TaskProgress progress) throws IOException, InterruptedException {
        Path folder = Path.of(dir);
        Recipe read = RunRecipes.reader().read(recipe, RunFolder.RECIPE, folder, Overrides.none());
        RunSpec.Training run = confined ? read.training().asConfined() : read.training();
        if (run.model().init() == null) {
            throw new IOException("the recipe has no model.init to compare with: remove report.minutes");
        }
        Path start = Path.of(run.model().init());
        if (RunInputCopies.initialWeights(folder).isPresent() && RunInputs.beganWithOtherWeights(folder, start)) {
            throw new IOException("the starting model " + start + " has changed since the run began: restore it");
        }
        linkHeldOut(run, scratch.resolve(ExampleSplit.HELD_OUT));
        ModelDevice device = hasDevice
                ? Baseline.deviceOf(run)
                : ModelDevice.cpu(Runtime.getRuntime().availableProcessors());
        TrialConsole console = new JobConsole(this, scratch, progress);
        BestStep best = BestStep.of(folder, run);
        return Baseline.measure(scratch, run, device, ReportSettings.of(read).seconds(), console)
                .compare(folder, console.localStep(best.model(folder)), best);
    }

    /** Shards have their text beside them only if {@code steel finetune} packed them. Without it, no prompts are shown. */
    private static void linkHeldOut(RunSpec.Training run, Path link) throws IOException {
        Optional<Path> heldOut = run.kind().isFineTuning()
                ? run.examples().validation().stream().findFirst().map(source -> Path.of(source.path()))
                : run.data().validation().stream()
                        .findFirst()
                        .map(shards -> Path.of(shards.path(), ExampleSplit.HELD_OUT));
        if (heldOut.isEmpty()) {
            throw new IOException("the recipe has no data.validation to compare on: add it, or remove report.minutes");
        }
        if (run.kind().isFineTuning() || Files.isRegularFile(heldOut.get(), LinkOption.NOFOLLOW_LINKS)) {
            Files.createSymbolicLink(link, heldOut.get());
        } else {
            Files.createFile(link);
        }
    }

    private record JobConsole(ReportTask task, Path scratch, TaskProgress progress) implements TrialConsole {
        @Override
        public void println(String line) {
            progress.note("job " + task.job() + ": " + line);
        }

        @Override
        public void note(String line) {
            println(line);
        }

        @Override
        public Path localStep(Path model) throws IOException {
            Optional<StepName> step = StepName.of(model);
            return step.isEmpty()
                    ? model
                    : StepFiles.model(
                            step.get(),
                            task.confined(),
                            () -> Files.createTempDirectory(scratch, "step"),
                            new JobReplay(new JobId(task.job()), progress));
        }
    }
}
