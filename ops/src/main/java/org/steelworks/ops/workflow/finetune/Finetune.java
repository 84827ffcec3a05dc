package org.steelworks.ops.workflow.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeResource;
import org.steelworks.core.recipe.RecipeResources;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.ops.run.export.ModelExporter;
import org.steelworks.ops.run.recipe.ReportSettings;
import org.steelworks.ops.run.report.Baseline;
import org.steelworks.ops.run.report.BestStep;
import org.steelworks.ops.run.report.Comparison;
import org.steelworks.ops.run.report.HeldOutQuestions;
import org.steelworks.ops.run.report.RunRecord;
import org.steelworks.ops.workflow.train.LocalDevices;
import org.steelworks.ops.workflow.train.RecipeSteps;
import org.steelworks.ops.workflow.train.TimedTraining;

/**
 * One fine-tuning in its output folder. The caller plans it, and then either trains the recipe between
 * {@link #beforeTraining} and {@link #afterTraining}, or submits it and calls {@link #afterJob}. A repeated call skips the parts that are done.
 */
public final class Finetune {
    private final Request request;
    private final Path out;
    private final OutputFolder folder;
    private final List<String> workerSettings;
    private final FinetuneConsole console;
    private final DoubleSupplier clock = clockFrom(0);

    /** Null until {@link #beforeTraining}. */
    private Baseline baseline;

    private List<String> resumeOverrides = List.of();

    /** @param workerSettings the recipe overrides derived from {@code --workers} and {@code --threads} */
    public Finetune(Request request, Path out, List<String> workerSettings, FinetuneConsole console) {
        this.request = request;
        this.out = out;
        this.folder = new OutputFolder(out.toAbsolutePath().normalize());
        this.workerSettings = workerSettings;
        this.console = console;
    }

    /** Shows how the data would be read, and leaves no files. */
    public static void preview(Request request, List<String> workerSettings, FinetuneConsole console)
            throws IOException {
        OutputFolder scratch = new OutputFolder(Files.createTempDirectory("steel-dry-run"));
        try {
            Files.createDirectory(scratch.split());
            new Planner(
                            console,
                            request,
                            scratch,
                            Hardware.ofThisMachine(List.of()),
                            false,
                            workerSettings,
                            clockFrom(0))
                    .preview();
        } finally {
            Disk.delete(scratch.dir());
        }
    }

    public Path recipeFile() {
        return folder.recipe();
    }

    public Path runFolder() {
        return folder.run();
    }

    public boolean isPlanned() {
        return folder.isPlanned();
    }

    public boolean hasLocalRun() {
        return Files.exists(folder.run());
    }

    public boolean isExported() {
        return Files.exists(folder.model());
    }

    /**
     * Refuses a folder that was planned for another request, and warns about inputs that have changed since.
     *
     * @param local whether this machine trains. A cluster's job keeps the settings that it was submitted with
     */
    public void requireResumable(boolean resume, boolean local) throws IOException {
        if (!resume) {
            throw new IllegalArgumentException(
                    out + " holds an earlier run: add --resume to continue it, or name another folder with --out");
        }
        ResumedRequest resumed = ResumedRequest.of(request, folder);
        if (!local && !resumed.changedSettings().isEmpty()) {
            throw new IllegalArgumentException("a cluster's job keeps its settings: resume it without "
                    + String.join(" and ", resumed.changedSettings()) + ", or change them with steel fork");
        }
        resumed.checkInputs().forEach(warning -> console.println("warning: " + warning));
        resumeOverrides = resumed.overrides();
    }

    /** The recipe overrides that a resumed command implies, such as the path of a model that has moved. */
    public List<String> resumeOverrides() {
        return resumeOverrides;
    }

    /** The output folder's path when it was planned. */
    public Path plannedFolder() throws IOException {
        return folder.storedPaths().map(paths -> Path.of(paths.folder())).orElse(folder.dir());
    }

    /**
     * Returns the reward command and the environment that the recipe will have. Leaves out one that is not certain
     * before planning. Writes nothing.
     */
    public List<RecipeResource> rewardSources() {
        RecipeDraft draft =
                ExampleFiles.withRewards(new RecipeDraft(), request.reward()).withAll(request.settings());
        List<String> settings = Stream.of(FixedRecipeKeys.REWARD_COMMAND, FixedRecipeKeys.ENVIRONMENT_URL)
                .filter(key -> !Request.variableSets(key))
                .flatMap(key -> draft.setting(key).stream())
                .toList();
        try {
            return RecipeResources.ofOptions(settings, folder.dir()).stream()
                    .filter(resource -> !(resource instanceof RecipeResource.Program program
                            && program.rawArguments().stream().anyMatch(folder::mayBePlannedFile)))
                    .toList();
        } catch (RecipeException | InvalidPathException reportedByPlanning) {
            return List.of();
        }
    }

    public void planForThisMachine(Optional<TrainSpec.Device> requestedDevice) throws Exception {
        List<GpuBudget> gpus = LocalDevices.gpus(requestedDevice, console::println).stream()
                .map(gpu -> gpu.forWorkers(1))
                .toList();
        plan(Hardware.ofThisMachine(gpus), requestedDevice.isPresent(), JobResults.MODEL);
    }

    /**
     * @param status the cluster's answer to {@code GET /api/v1/status}
     */
    public void planForCluster(JsonNode status, Optional<TrainSpec.Device> requestedDevice, JobResults results)
            throws Exception {
        plan(ClusterHardware.of(status, requestedDevice, console::println), requestedDevice.isPresent(), results);
    }

    private void plan(Hardware hardware, boolean deviceRequested, JobResults results) throws Exception {
        folder.begin(request);
        try {
            folder.recordInputs(request);
            new Planner(console, request, folder, hardware, deviceRequested, workerSettings, clock).plan(results);
        } finally {
            if (!folder.isPlanned()) {
                folder.discard();
            }
        }
    }

    /** Downloads the models, lets them answer the held-out questions, and returns the recipe to train. */
    public Recipe beforeTraining() throws IOException {
        steps().completeChange();
        Recipe recipe = readRecipe();
        console.download(recipe);
        RunSpec.Training run = recipe.training();
        baseline = Baseline.measure(folder.split(), run, Baseline.deviceOf(run), request.seconds(), console);
        return recipe;
    }

    /** Returns the correction of the step count, or empty if the count is fixed. */
    public Optional<TimedTraining> timing(Recipe recipe) throws IOException {
        RecipeSteps steps = steps();
        if (!Files.exists(folder.timePlan())
                || !steps.canChange(recipe.training().train())) {
            return Optional.empty();
        }
        TimePlan plan = JSON.readValue(folder.timePlan().toFile(), TimePlan.class);
        // a resumed run counts the time of its earlier steps
        double usedSeconds =
                plan.planningSeconds() + RunRecord.read(folder.run()).seconds();
        return Optional.of(
                new TimedTraining(steps, this::readRecipe, plan.rule(request.seconds()), clockFrom(usedSeconds)));
    }

    /** Exports the best step, lets it answer the held-out questions, and writes {@code summary.json}. */
    public FinetuneReport afterTraining(Recipe recipe) throws IOException, InterruptedException {
        RunSpec.Training run = recipe.training();
        BestStep best = BestStep.of(folder.run(), run);
        if (!isExported()) {
            export(run, best);
            if (!request.sets("checkpoint")) {
                BestStep.deleteOtherCheckpoints(folder.run(), run, best.step(), best.lastStep());
            }
        }

        Path model = HeldOutQuestions.keepsFourBits(run, Baseline.deviceOf(run)) ? checkpoint(best) : folder.model();
        return summarize(run, baseline.compare(folder.run(), model, best));
    }

    /** Whether the recipe asks its job for a report. */
    public boolean asksForReport() throws IOException {
        return ReportSettings.of(readRecipe()).isWanted();
    }

    /** The job from which the folder's model was downloaded. */
    public Optional<String> sourceJob() throws IOException {
        return isExported() && Files.exists(folder.modelSource())
                ? Optional.of(Files.readString(folder.modelSource()).split("@", 2)[0])
                : Optional.empty();
    }

    /** Fetches a step of a cluster's job into a folder that does not exist yet. */
    public interface Download {
        void fetch(long step, DType dtype, String title, Path target) throws Exception;
    }

    /** Downloads the best step of a job that has succeeded, and writes {@code summary.json}. */
    public FinetuneReport afterJob(String job, Comparison comparison, Download download) throws Exception {
        RunSpec.Training run = readRecipe().training();
        // A job that has computed doubtful steps again has other weights at the same step.
        String source = job + "@" + comparison.step() + " "
                + Digest128.of(ByteBuffer.wrap(JSON.writeValueAsBytes(comparison)))
                        .hex() + "\n";
        if (!isExported()) {
            OutputFolder.publish(folder.modelSource(), source);
            download.fetch(comparison.step(), exportType(run), title(), folder.model());
        } else if (!Files.exists(folder.modelSource())
                || !Files.readString(folder.modelSource()).equals(source)) {
            throw new FileAlreadyExistsException(folder.model()
                    + ": already exists, but this command did not download it" + " for the present report on step "
                    + comparison.step() + " of job " + job + "; move it away, and repeat the command");
        }
        if (!comparison.validated() && run.validates() && run.checkpoint().keep() == 1) {
            console.println("warning: the job kept only its newest checkpoint, so an earlier step cannot be fetched"
                    + " even if it is better. A job that is submitted with --wait keeps the best one");
        }
        return summarize(run, comparison);
    }

    private FinetuneReport summarize(RunSpec.Training run, Comparison comparison) throws IOException {
        FinetuneReport report = new FinetuneReport(run, comparison, request.teacher());
        OutputFolder.publish(folder.summary(), report.json().toPrettyString() + "\n");
        return report;
    }

    private Path checkpoint(BestStep best) throws IOException {
        return console.localStep(best.model(folder.run()));
    }

    private void export(RunSpec.Training run, BestStep best) throws IOException {
        new ModelExporter(checkpoint(best), null, null, console.exportProgress())
                .toFolder(title(), exportType(run), false, List.of(), folder.model());
    }

    private static DType exportType(RunSpec.Training run) {
        return new OutputSize(run).exportsBf16() ? DType.BF16 : DType.F32;
    }

    private String title() {
        return String.valueOf(folder.dir().getFileName());
    }

    private RecipeSteps steps() {
        return new RecipeSteps(folder.recipe(), folder.run());
    }

    private Recipe readRecipe() throws IOException {
        return console.readRecipe(
                folder.recipe(),
                Stream.concat(resumeOverrides.stream(), workerSettings.stream()).toList(),
                folder.run());
    }

    private static DoubleSupplier clockFrom(double seconds) {
        long startNs = System.nanoTime();
        return () -> seconds + (System.nanoTime() - startNs) / 1e9;
    }
}
