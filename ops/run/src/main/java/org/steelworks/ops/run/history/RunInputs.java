package org.steelworks.ops.run.history;

import static org.steelworks.core.recipe.FixedRecipeKeys.CONFIG;
import static org.steelworks.core.recipe.FixedRecipeKeys.INIT;
import static org.steelworks.core.recipe.FixedRecipeKeys.REFERENCE;
import static org.steelworks.core.recipe.FixedRecipeKeys.REWARD_COMMAND;
import static org.steelworks.core.recipe.FixedRecipeKeys.TEACHER;
import static org.steelworks.core.recipe.FixedRecipeKeys.TOKENIZER;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.remote.s3.FetchInputs;
import org.steelworks.ops.remote.s3.S3Input;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.identity.ContentDigests;
import org.steelworks.ops.run.identity.InputRecord;
import org.steelworks.ops.run.identity.InputRule;
import org.steelworks.ops.run.identity.InputRule.Finding;
import org.steelworks.ops.run.identity.InputRule.Verdict;
import org.steelworks.ops.run.identity.InputRule.Version;
import org.steelworks.ops.run.identity.ResumeChanges;
import org.steelworks.ops.run.identity.StoredTeacher;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;

/**
 * Compares the inputs that a recipe names with those that the run in a folder began with ({@link InputRule}). The run's
 * copies show what its models and tokenizer were, and its {@link InputRecord} knows the rest. The recipe digest covers
 * shards. An edited input causes a warning, because the run reads its own copy. Another input is refused, because the
 * stored recipe would name it. Blocks on disk I/O.
 */
public final class RunInputs {
    private final Path dir;
    private final FixedRecipeKeys recorded;
    private final FixedRecipeKeys requested;
    /** If true, the paths that only the run's folder names are not opened, because no access check has covered them. */
    private final boolean restricted;

    private final InputRecord record;
    private final ContentDigests digests = new ContentDigests();

    private RunInputs(String recordedRecipe, String recipe, Path dir, boolean restricted) {
        this.dir = dir;
        this.requested = RunRecipes.reader().fixedKeys(recipe, RunFolder.RECIPE, dir);
        this.recorded = recordedRecipe.isEmpty()
                ? requested
                : RunRecipes.reader().fixedKeys(recordedRecipe, RunFolder.RECIPE, dir);
        this.restricted = restricted;
        this.record = InputRecord.read(dir);
    }

    private static RunInputs of(String recipe, Path dir, boolean restricted) throws IOException {
        return new RunInputs(FolderRecipe.recorded(dir), recipe, dir, restricted);
    }

    /**
     * Checks the inputs of a local run, and writes nothing.
     *
     * @param recipe the text of a resolved recipe whose settings are the run's
     * @return the warnings
     * @throws IllegalArgumentException if the recipe names another input
     */
    public static List<String> check(String recipe, Path dir) throws IOException {
        return of(recipe, dir, false).warnings();
    }

    /**
     * Checks the inputs like {@link #check}, and records the reward program that the run resumes with. The warning
     * about a changed program is repeated until the run has a later step, so a crash cannot lose its event.
     *
     * @param restricted whether the job may use only the files that passed its access check
     */
    public static List<String> accept(String recipe, Path dir, boolean restricted) throws IOException {
        RunInputs inputs = of(recipe, dir, restricted);
        List<String> warnings = inputs.warnings();
        Optional<String> known = inputs.record.digest(REWARD_COMMAND);
        Optional<String> current = inputs.program().digest();
        if (current.isPresent() && !current.equals(known) && TuningRun.isPrepared(dir)) {
            long steps = FolderRecipe.steps(dir);
            long chapter = StepLedgerReader.chapter(new DirectoryStore(dir), "").number();
            inputs.record
                    .withReward(
                            current.get(),
                            known.isPresent() ? steps : null,
                            known.isPresent() && steps > 0 ? chapter : null)
                    .write(dir);
        }
        return warnings;
    }

    /** Describes each input of a job's recipe that is not that of the run which was downloaded into {@code staged}. */
    public static List<String> replacedInRestoredRun(String mirroredRecipe, String recipe, Path staged)
            throws IOException {
        return new RunInputs(mirroredRecipe, recipe, staged, true).changes().otherInputs();
    }

    /**
     * Whether any input is known to differ from what the folder was prepared with, or cannot be shown to be the same. An
     * unreadable one does not count, because the folder could not be prepared from it again.
     */
    static boolean anyDiffers(String recipe, Path dir, boolean restricted) throws IOException {
        return of(recipe, dir, restricted).changes().inputs().stream()
                .anyMatch(finding -> finding.verdict() != Verdict.UNREADABLE);
    }

    /** Whether a run's copy of its starting model is known to have other weights than {@code model}. */
    public static boolean beganWithOtherWeights(Path run, Path model) {
        ContentDigests digests = new ContentDigests();
        Version start = new Version(
                model.toString(),
                RunInputCopies.initialWeights(run).map(Path::toString).flatMap(digests::weights));
        return ContentDigests.compare(INIT, start, model.toString(), digests::weights)
                        .verdict()
                == Verdict.EDITED;
    }

    private List<String> warnings() throws IOException {
        List<Finding> findings = changes()
                .refuseOtherInputs(others -> dir + " holds a run with other inputs: " + others
                        + ". To train on these inputs, give the run another folder. To keep its steps, resume with the"
                        + " recipe recorded in " + dir.resolve(RunFolder.RECIPE));
        List<String> warnings = new ArrayList<>();
        boolean rewardChanged = false;
        for (Finding finding : findings) {
            if (finding.verdict() == Verdict.UNREADABLE) {
                warnings.add(finding.describe());
            } else if (finding.name().equals(REWARD_COMMAND)) {
                rewardChanged = true;
            } else {
                warnings.add(finding.describe()
                        + ". The run keeps its own copy. To train on this one, start a run in another folder");
            }
        }
        long steps = FolderRecipe.steps(dir);
        if (rewardChanged || (record.rewardChangedAfter() != null && record.rewardChangedAfter() >= steps)) {
            warnings.add(
                    "the reward program " + DisplayName.of(program().location()) + " has changed after step " + steps
                            + ". Later steps form a new chapter, whose rewards may not be comparable. A replay of earlier steps needs the earlier program");
        }
        return warnings;
    }

    private ResumeChanges changes() throws IOException {
        ResumeChanges changes = new ResumeChanges();
        Stream.of(startingModel(), teacher(), configuration(), tokenizer(), reference(), reward())
                .forEach(finding -> finding.ifPresent(changes::add));
        for (String key : requested.inputs().keySet()) {
            boolean isTraining = key.startsWith(FixedRecipeKeys.TRAIN_DATA);
            if (isTraining || key.startsWith(FixedRecipeKeys.VALIDATION_DATA)) {
                fetchIfMoved(key);
                compare(key, record.digest(key), isTraining ? digests::trainingExamples : digests::validationExamples)
                        .ifPresent(changes::add);
            }
        }
        return changes;
    }

    private Optional<Finding> startingModel() throws IOException {
        Optional<Path> copy = RunInputCopies.initialWeights(dir);
        // A pretraining run without a copy reads the model itself, so the recipe digest covers it.
        if (!mayOpenModel(INIT) || (copy.isEmpty() && !isFineTuning())) {
            return Optional.empty();
        }
        return compareWeights(INIT, copy, RunInputCopies.storedModel(dir).orElse(null));
    }

    /** A run that has lost its copy reads the teacher itself, so the recipe digest covers it. */
    private Optional<Finding> teacher() throws IOException {
        Optional<Path> copy =
                mayOpenModel(TEACHER) ? StoredTeacher.newest(dir).map(StoredTeacher::weights) : Optional.empty();
        return copy.isEmpty() ? Optional.empty() : compareWeights(TEACHER, copy, null);
    }

    /** @param architecture describes weights without a usable configuration, or null */
    private Optional<Finding> compareWeights(String key, Optional<Path> copy, ModelSpec architecture)
            throws IOException {
        fetchIfMoved(key);
        Function<String, Optional<String>> weights = location -> digests.weights(location, architecture);
        // Without an original, there is no need to read the copy.
        boolean exists = ContentDigests.localPath(location(requested, key)).isPresent();
        return compare(key, copy.filter(any -> exists).map(Path::toString).flatMap(weights), weights);
    }

    /** Finds a configuration that was edited in place. One at another location is read, so the recipe digest covers it. */
    private Optional<Finding> configuration() {
        String key = isFineTuning() ? INIT : CONFIG;
        Optional<ModelSpec> stored = RunInputCopies.storedModel(dir);
        if (stored.isEmpty() || hasMoved(key) || !mayOpenModel(key)) {
            return Optional.empty();
        }
        // A run may take its token ids from its shards.
        Function<ModelSpec, String> text =
                model -> ModelConfigReader.write(model.base().withTokenIdsOf(stored.get()))
                        .toString();
        String location = location(requested, key);
        String named = location(requested, CONFIG);
        // A model needs no configuration of its own if the recipe names another one.
        boolean isNeeded = named.isEmpty() || named.startsWith(location);
        return Optional.of(ContentDigests.compare(
                        "the configuration of " + key,
                        new Version(location, stored.map(text)),
                        location,
                        model -> ContentDigests.configuration(model).map(text)))
                .filter(finding -> isNeeded || finding.verdict() != Verdict.UNREADABLE);
    }

    private Optional<Finding> tokenizer() {
        boolean isNamed = requested.inputs().containsKey(TOKENIZER);
        if (!mayOpenModel(isNamed ? TOKENIZER : INIT) || (!isNamed && !isFineTuning())) {
            return Optional.empty();
        }
        Function<String, Optional<String>> digest = isFineTuning() ? digests::chatTokenizer : digests::tokenizer;
        Optional<String> source = (isNamed
                        ? Optional.of(location(requested, TOKENIZER))
                        : ContentDigests.tokenizerOf(location(requested, INIT)))
                .filter(location -> ContentDigests.localPath(location).isPresent());
        Optional<String> current = source.flatMap(digest);
        // The recipe may leave the tokenizer to its model or shards, so a location alone says nothing.
        String location = location(requested, TOKENIZER);
        return source.flatMap(
                        any -> RunInputCopies.tokenizer(dir).map(Path::toString).flatMap(digest))
                .map(copy -> InputRule.compare(
                        isNamed ? TOKENIZER : "the tokenizer or chat template of " + INIT,
                        new Version(current.isPresent() ? location(recorded, TOKENIZER) : location, Optional.of(copy)),
                        new Version(location, current),
                        true));
    }

    private Optional<Finding> reference() {
        return mayOpenModel(REFERENCE)
                ? compare(REFERENCE, record.digest(REFERENCE), digests::weights)
                : Optional.empty();
    }

    private Optional<Finding> reward() {
        if (requested.rewardCommand().isEmpty() && recorded.rewardCommand().isEmpty()) {
            return Optional.empty();
        }
        String original = ContentDigests.programLocation(recorded.rewardCommand());
        Version current = program();
        Optional<String> digest = record.digest(REWARD_COMMAND)
                .or(() -> restricted
                        ? Optional.empty()
                        : digests.program(recorded.rewardCommand()).digest());
        boolean exists = requested.rewardCommand().stream()
                .anyMatch(word ->
                        word.startsWith("/") && ContentDigests.localPath(word).isPresent());
        return Optional.of(InputRule.compare(REWARD_COMMAND, new Version(original, digest), current, exists));
    }

    private Version program() {
        return digests.program(requested.rewardCommand());
    }

    private Optional<Finding> compare(
            String key, Optional<String> original, Function<String, Optional<String>> digest) {
        String location = location(requested, key);
        return Optional.ofNullable(recorded.inputs().get(key))
                .map(earlier -> ContentDigests.compare(
                        key,
                        new Version(earlier, original),
                        location,
                        other -> restricted
                                        && !other.equals(location)
                                        && HubName.parse(other).isEmpty()
                                ? Optional.empty()
                                : digest.apply(other)));
    }

    /**
     * Whether the recipe names a model that needs a comparison and may be opened. A hub commit never changes. The access
     * check of a started run skips the models that the run has copied.
     */
    private boolean mayOpenModel(String key) {
        String location = location(requested, key);
        return !location.isEmpty()
                && (hasMoved(key)
                        || (HubName.parse(location).isEmpty() && !(restricted && RunInputCopies.hasStarted(dir))));
    }

    /** A run downloads no input that it has copied, so the cache may lack one at a new S3 location. */
    private void fetchIfMoved(String key) throws IOException {
        String location = location(requested, key);
        if (hasMoved(key) && S3Url.isUrl(location)) {
            S3Input input = new S3Input(
                    S3Url.parse(location),
                    FixedRecipeKeys.COPIED_MODELS.contains(key) ? S3Input.Part.MODEL : S3Input.Part.ALL);
            ChildTasks.IN_PROCESS.run(new FetchInputs(List.of(input)));
        }
    }

    private boolean hasMoved(String key) {
        return !InputRule.isSameLocation(location(recorded, key), location(requested, key));
    }

    private boolean isFineTuning() {
        return requested.namesExamples();
    }

    private static String location(FixedRecipeKeys recipe, String key) {
        return recipe.inputs().getOrDefault(key, "");
    }
}
