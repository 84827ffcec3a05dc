package org.steelworks.ops.run.replay;

import com.fasterxml.jackson.databind.node.TextNode;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.steelworks.checkpoint.catalog.CheckpointCatalog;
import org.steelworks.checkpoint.catalog.NewerCopy;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.id.RunId;
import org.steelworks.core.ledger.Fork;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.ForkKeyRule;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.run.RunAssignment;
import org.steelworks.core.run.machine.RunPlanSettings;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.ops.remote.hub.RecordedModels;
import org.steelworks.ops.run.data.RunData;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.StoredTeacher;
import org.steelworks.ops.run.recipe.RunRecipes;

/** A read-only snapshot of a training run's folder. The run may keep training. Blocking, and not thread-safe. */
public final class RecordedRun implements Closeable {

    private final Path dir;
    private final StepLedgerReader ledger;
    private final boolean confined;
    private final Recipe recipe;
    private final RunSpec.Training spec;
    private final Path checkpoints;
    private final Arithmetic firstArithmetic;
    /** Caches the recipes from before forks, keyed by the overrides that produce them. */
    private final Map<List<String>, Recipe> earlierRecipes = new HashMap<>();

    private RecordedRun(Path dir, Path checkpoints, StepLedgerReader ledger, boolean confined) throws IOException {
        this.dir = dir;
        this.ledger = ledger;
        this.confined = confined;
        this.recipe = read(List.of());
        this.spec = prepared(recipe);
        this.checkpoints = checkpoints == null ? RunFolder.checkpoints(dir, spec.checkpoint()) : checkpoints;
        this.firstArithmetic = TuningRun.firstArithmetic(spec, dir);
    }

    /** @throws NoSuchFileException if the folder, the recipe or the ledger is missing */
    public static RecordedRun open(Path dir) throws IOException {
        return open(dir, null, false);
    }

    /**
     * @param checkpoints null for the run's own checkpoint folder
     * @param confined whether a reward program runs without the node's tokens
     */
    public static RecordedRun open(Path dir, Path checkpoints, boolean confined) throws IOException {
        NewerCopy.requireCurrent(dir);
        Path folder = folder(dir);
        StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(folder), "");
        try {
            return new RecordedRun(folder, checkpoints, ledger, confined);
        } catch (IOException | RuntimeException e) {
            ledger.close();
            throw e;
        }
    }

    static Path folder(Path dir) throws NoSuchFileException {
        Path folder = dir.toAbsolutePath().normalize();
        if (!Files.isDirectory(folder)) {
            throw new NoSuchFileException(dir + ": there is no such folder; specify the folder of a run");
        }
        return folder;
    }

    /** Reads the recorded recipe with the given overrides. Environment variables are ignored. */
    public Recipe read(List<String> overrides) throws IOException {
        Path file = dir.resolve(RunFolder.RECIPE);
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(
                    file + ": there is no such file; a run writes it when it starts, so check that"
                            + " this is a run's folder");
        }
        return RunRecipes.reader().withHub(new RecordedModels(confined)).read(file, new Overrides(overrides, Map.of()));
    }

    /** Returns a recipe's spec with this run's tokenized rows and initial weights. */
    public RunSpec.Training prepared(Recipe source) throws IOException {
        return TuningRun.read(confined ? source.training().asConfined() : source.training(), dir);
    }

    /** Downloads the initial weights and the teachers, as far as they are hub models that the cache has lost. */
    public void fetchInitialWeights(Consumer<String> notes) throws IOException {
        new RecordedModels(confined)
                .fetch(Optional.ofNullable(spec.model().init()).map(Path::of).flatMap(RecordedModels::missing), notes);
        Optional<StoredTeacher> current = StoredTeacher.named(spec, dir);
        for (StoredTeacher teacher : StoredTeacher.all(dir)) {
            Path weights = current.equals(Optional.of(teacher))
                    ? Path.of(spec.teacherPath().orElseThrow())
                    : teacher.weights();
            new RecordedModels(confined).fetch(RecordedModels.missing(weights), notes);
        }
    }

    /** Opens the samples and reads the starting weights, as a replay needs. */
    RunData openData(Consumer<String> notes) throws IOException {
        fetchInitialWeights(notes);
        return RunData.open(spec, dir);
    }

    /** The absolute run folder. */
    public Path dir() {
        return dir;
    }

    /** Whether the hub and reward programs are used without the node's tokens. */
    public boolean isConfined() {
        return confined;
    }

    public Path checkpoints() {
        return checkpoints;
    }

    public StepLedgerReader ledger() {
        return ledger;
    }

    /** Returns the current recipe, which includes the changes of all forks. */
    public Recipe recipe() {
        return recipe;
    }

    /** The prepared spec of {@link #recipe}. */
    public RunSpec.Training spec() {
        return spec;
    }

    /** Returns the overrides that restore the settings of {@code step} by undoing all later forks. */
    List<String> overridesAt(long step) {
        List<String> overrides = new ArrayList<>();
        for (Fork fork : ledger.forks()) {
            if (fork.step() >= step) {
                // The ledger is untrusted, so accept only allow-listed keys. Only the teacher names a file, which
                // is never opened. The oldest fork's value comes last and takes precedence.
                fork.changes().stream()
                        .filter(change -> ForkKeyRule.isRecorded(change.key()))
                        .forEach(change -> overrides.add(0, change.key() + "=" + change.from()));
            }
        }
        return overrides;
    }

    /** The recipe that a step was trained with. */
    public Recipe recipeOf(long step) throws IOException {
        List<String> overrides = overridesAt(step);
        if (!overrides.isEmpty() && !earlierRecipes.containsKey(overrides)) {
            earlierRecipes.put(overrides, read(withStoredTeacher(overrides, step)));
        }
        return earlierRecipes.getOrDefault(overrides, recipe);
    }

    /** Replaces a teacher that the ledger names with the one that the run has stored for a step. */
    private List<String> withStoredTeacher(List<String> overrides, long step) throws IOException {
        String prefix = FixedRecipeKeys.TEACHER + "=";
        List<String> replaced = new ArrayList<>(overrides);
        if (replaced.removeIf(override -> override.startsWith(prefix))) {
            StoredTeacher teacher = StoredTeacher.at(dir, step)
                    .orElseThrow(() ->
                            new NoSuchFileException(dir.resolve(RunInputCopies.TEACHERS) + " lacks the teacher of step "
                                    + step + ": restore that folder, or use the fork's parent"));
            replaced.add(prefix + TextNode.valueOf(teacher.location()));
        }
        return replaced;
    }

    /** The device setup for computing a step. */
    RunSetup setupOf(long step) throws IOException {
        return RunAssignment.of(
                        new RunId("replay"),
                        prepared(recipeOf(step)),
                        checkpoints.toString(),
                        RunPlanSettings.WEIGHTS_DIGEST_EVERY,
                        saved -> false,
                        0,
                        1,
                        0)
                .withInitialArithmetic(firstArithmetic)
                .setup();
    }

    /** The thread count in a chapter's fingerprint, or else the recipe's. */
    int threads(Fingerprint fingerprint) {
        String recordedThreads =
                fingerprint == null ? null : fingerprint.items().get(DeviceFingerprint.THREADS);
        return recordedThreads == null ? spec.cluster().threadsPerWorker() : Integer.parseInt(recordedThreads);
    }

    /** The published checkpoints, oldest first. */
    List<CheckpointCatalog.Listing> listings() throws IOException {
        return Files.isDirectory(checkpoints)
                ? new CheckpointCatalog(new DirectoryStore(checkpoints)).list()
                : List.of();
    }

    /** The complete checkpoints, oldest first. */
    List<ReplayPlan.RetainedCheckpoint> retainedCheckpoints() throws IOException {
        return listings().stream()
                .filter(CheckpointCatalog.Listing::complete)
                .map(listing -> listing.checkpoint().manifest().facts())
                .map(facts -> new ReplayPlan.RetainedCheckpoint(facts.step(), facts.fingerprint()))
                .toList();
    }

    /**
     * Throws if the ledger does not have the step.
     *
     * @param minStep 0 if the initial state is allowed, otherwise 1
     */
    public void requireStep(long step, long minStep) {
        if (step < minStep || step > ledger.lastStep()) {
            throw new IllegalArgumentException(dir + " has no step " + step + ": its ledger "
                    + (ledger.lastStep() < minStep
                            ? "is empty; wait until the run has completed a step"
                            : "ends at step " + ledger.lastStep() + "; choose a step from " + minStep + " to "
                                    + ledger.lastStep()));
        }
    }

    @Override
    public void close() throws IOException {
        ledger.close();
    }
}
