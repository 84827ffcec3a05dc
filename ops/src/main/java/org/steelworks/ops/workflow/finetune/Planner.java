package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.util.List;
import java.util.OptionalDouble;
import java.util.OptionalLong;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.plan.OverheadPlan;
import org.steelworks.ops.run.export.UntrainedTokens;
import org.steelworks.ops.workflow.train.LocalDevices;

/**
 * Plans a fine-tuning run. It detects the kind of data, lets a {@link DataPlanner} split and measure it, asks
 * {@link FinetuneRule} for the hyperparameters, explains them, and lets {@link PlanWriter} write the recipe. Each stage
 * returns a new draft of the recipe. Blocks on disk and network I/O, on the command's thread.
 */
final class Planner {
    /** Plans what depends on the kind of data. */
    interface DataPlanner {
        /** Shows how the data would be read. */
        void preview(RecipeDraft draft) throws IOException;

        /** Writes the split, and adds the data, its format and the device to the draft. */
        Basis prepare(RecipeDraft draft) throws Exception;
    }

    /**
     * What the hyperparameters are chosen from.
     *
     * @param costs holds the recipe's draft so far
     * @param teacherParameters 0 without a teacher
     */
    record Basis(FinetuneRule rule, StepCosts costs, long teacherParameters) {
        /** Whether the run will store the model in 4 bits. */
        boolean quantizes() {
            return rule.quantizes(costs.ofShortAnswers());
        }

        Basis withSampling(SamplingPlanner.Choice sampling) {
            return new Basis(rule, costs.withSampling(sampling), teacherParameters);
        }

        Basis withData(FinetuneRule.Data data) {
            return new Basis(
                    new FinetuneRule(rule.model(), data, rule.method(), rule.choosesLayers()),
                    costs,
                    teacherParameters);
        }

        double startupSeconds() {
            long parameters = rule.model().parameters();
            return OverheadPlan.seconds(4 * (parameters + teacherParameters), 4 * parameters, 1, 1);
        }
    }

    private final FinetuneConsole console;
    private final Request request;
    private final OutputFolder folder;
    private final Hardware hardware;
    private final boolean deviceRequested;
    private final DraftReader reader;
    private final ModelTrials trials;
    private final TeacherPlanner teacher;
    private final DoubleSupplier clock;

    /**
     * @param deviceRequested whether the user specified the device
     * @param workerSettings the recipe overrides derived from {@code --workers} and {@code --threads}
     * @param clock supplies the seconds since the command started
     */
    Planner(
            FinetuneConsole console,
            Request request,
            OutputFolder folder,
            Hardware hardware,
            boolean deviceRequested,
            List<String> workerSettings,
            DoubleSupplier clock) {
        this.clock = clock;
        this.console = console;
        this.request = request;
        this.folder = folder;
        this.hardware = hardware;
        this.deviceRequested = deviceRequested;
        this.reader = new DraftReader(
                console,
                request,
                folder,
                Stream.concat(request.settings().stream(), workerSettings.stream())
                        .toList());
        this.trials = new ModelTrials(reader, hardware.local(), clock);
        this.teacher = new TeacherPlanner(reader, trials);
    }

    /** Shows how the data would be read. It needs the model's tokenizer, but not its weights. */
    void preview() throws IOException {
        DetectedData data = DetectedData.detect(reader);
        plannerOf(data, JobResults.MODEL).preview(firstDraft(data));
    }

    /** Writes the data and the recipe. */
    void plan(JobResults results) throws Exception {
        DetectedData data = DetectedData.detect(reader);
        Basis basis = plannerOf(data, results).prepare(firstDraft(data));
        FinetuneRule rule = basis.rule();
        StepCosts costs = basis.costs();
        double startupSeconds = basis.startupSeconds();
        FinetuneRule.Choice choice = rule.choose(costs, request.seconds(), startupSeconds + clock.getAsDouble());
        Recipe initialRecipe = reader.read(costs.draftForShape(choice.shape()));
        requireDisk(initialRecipe.training());
        console.download(initialRecipe);
        if (hardware.local() && !request.hasEnvironment()) {
            // All input is validated by now.
            console.note("Answering held-out questions with the starting model"
                    + (request.hasTeacher() ? " and the teacher" : ""));
            trials.initialAnswers(initialRecipe.training());
        }
        if (request.hasTeacher()) {
            costs = teacher.withWeight(costs, initialRecipe.training(), rule.data());
        }
        if (hardware.local()) {
            // The download and the answers have used part of the time.
            choice = rule.choose(
                    costs, request.seconds(), startupSeconds + clock.getAsDouble() + trials.answerSeconds());
        }
        RunSpec.Training run = reader.read(costs.draftForShape(choice.shape())).training();
        requireDisk(run);
        explain(rule, choice, costs, run);
        new PlanWriter(reader, costs, hardware.local(), results, clock, console::println)
                .write(rule, choice, startupSeconds, trials.answerSeconds());
        Files.deleteIfExists(folder.split().resolve(ExampleFiles.SAMPLE));
    }

    private RecipeDraft firstDraft(DetectedData data) {
        RecipeDraft draft = new RecipeDraft().with("kind", data.kind().key()).withText("model.init", request.model());
        return teacher.addTo(draft, data.kind(), data.barePrompts());
    }

    private DataPlanner plannerOf(DetectedData data, JobResults results) {
        DevicePlanner devices = new DevicePlanner(reader, data.kind(), hardware, deviceRequested);
        ExampleFiles examples = new ExampleFiles(reader, data, teacher);
        return switch (data.kind()) {
            case PRETRAIN -> new DocumentPlanner(reader, data, teacher, devices, results);
            case SFT, DPO, GRPO ->
                request.hasEnvironment()
                        ? new EpisodePlanner(reader, examples, devices, trials)
                        : new ExamplePlanner(reader, data, examples, devices, trials);
            case PREPARE, EVAL, PIPELINE, VERIFY -> throw new IllegalStateException(data.kind() + " does not train");
        };
    }

    private void requireDisk(RunSpec.Training run) throws IOException {
        FileStore disk = Files.getFileStore(folder.dir());
        // some network file systems report no size
        if (hardware.local() && disk.getTotalSpace() > 0) {
            new OutputSize(run).requireFreeSpace(disk.getUsableSpace());
        }
    }

    private void explain(FinetuneRule rule, FinetuneRule.Choice choice, StepCosts costs, RunSpec.Training run)
            throws IOException {
        boolean hasGpus = costs.hardware().hasGpus();
        if (hasGpus) {
            console.println(describeGpus(costs, choice.shape()));
        }
        OptionalLong userSteps =
                request.setsLength() ? OptionalLong.of(rule.stepsOf(run, choice.shape())) : OptionalLong.empty();
        OptionalDouble userRate = request.sets("train.optimizer.lr")
                ? OptionalDouble.of(run.train().optimizer().lr())
                : OptionalDouble.empty();
        FinetuneWording.reasons(rule, choice, userSteps, userRate).forEach(console::println);
        UntrainedTokens.warning(run).ifPresent(warning -> console.println("warning: " + warning.text()));
        if (!hardware.local() && userSteps.isEmpty()) {
            console.println("The steps fit "
                    + (hasGpus ? "an assumed speed of the GPUs" : "workers with this machine's CPU")
                    + "; the cluster may be faster or slower.");
        }
        List<String> replacing = request.settings().stream()
                .filter(setting -> !setting.startsWith("grpo.environment."))
                .toList();
        if (!replacing.isEmpty()) {
            console.println("Your settings replace these choices: " + String.join(", ", replacing));
        }
        if (!request.setsLength()) {
            FinetuneWording.timeWarnings(choice).forEach(console::println);
        }
    }

    private String describeGpus(StepCosts costs, StepConfig shape) {
        RunSpec.Training run = reader.read(costs.draftForShape(shape)).training();
        int used = costs.workers(run);
        String line = LocalDevices.describe(
                used, costs.hardware().gpus().get(0), run.train().precision());
        if (used >= costs.gpus()) {
            return line;
        }
        return costs.isLimitedByHost(shape)
                ? line + "; all " + costs.gpus() + " would be slower, because they share the host's memory"
                : line + "; the batch or the memory is too small for all " + costs.gpus();
    }
}
