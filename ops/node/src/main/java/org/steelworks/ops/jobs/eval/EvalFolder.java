package org.steelworks.ops.jobs.eval;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.steelworks.core.hub.StepName;
import org.steelworks.core.io.Disk;
import org.steelworks.core.job.RunRequest;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.EvaluationSpec;
import org.steelworks.eval.journal.SampleJournal;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.RunRecipes;

/**
 * The files of an evaluation job: {@code recipe.resolved.yaml}, {@code evaluation.yaml} (pins the checkpoint that was
 * newest at the start), {@code evaluation.json} (the {@link EvalMetadata}) and {@code results}.
 */
final class EvalFolder {
    private static final String PINNED_RECIPE_FILE = "evaluation.yaml";
    private static final String METADATA_FILE = "evaluation.json";
    /**
     * The subfolder for a {@code RUN@STEP} model that is rebuilt by replaying training steps. It is deleted after
     * scoring.
     */
    private static final String REPLAYED_MODEL_DIR = "replayed";

    private final Path dir;
    private final Recipe recipe;
    private final PinnedCheckpoint heldCheckpoint;

    private EvalFolder(Path dir, Recipe recipe, PinnedCheckpoint heldCheckpoint) {
        this.dir = dir;
        this.recipe = recipe;
        this.heldCheckpoint = heldCheckpoint;
    }

    /** Opens the folder for the pinned model, or for the recipe's model if none is pinned yet. */
    static EvalFolder open(RunRequest request) throws IOException {
        Optional<EvalFolder> existing = existing(request);
        return existing.isPresent()
                ? existing.get()
                : open(request, Path.of(request.recipe().evaluation().model()));
    }

    /**
     * Returns the task that chooses the job's checkpoint, or empty if none is needed or an earlier choice is still
     * valid.
     */
    static Optional<FindCheckpoint> checkpointSearch(RunRequest request) throws IOException {
        EvaluationSpec evaluation = request.recipe().evaluation();
        if (evaluation.checkpoints().equals(EvaluationSpec.ALL)) {
            return Optional.empty();
        }
        Path model = Path.of(evaluation.model());
        Optional<EvalFolder> existing = existing(request);
        boolean needed = StepName.of(model).isPresent()
                ? existing.filter(folder -> Files.exists(folder.heldCheckpoint.path()))
                        .isEmpty()
                : existing.isEmpty() && FindCheckpoint.isCheckpointLocation(model);
        return needed
                ? Optional.of(new FindCheckpoint(
                        request.job(), model, request.dir().resolve(REPLAYED_MODEL_DIR), request.confined()))
                : Optional.empty();
    }

    /** Opens an evaluation that was started earlier, if there is one. */
    static Optional<EvalFolder> existing(RunRequest request) throws IOException {
        Path pinned = request.dir().resolve(PINNED_RECIPE_FILE);
        if (!Files.exists(pinned)) {
            return Optional.empty();
        }
        Recipe recipe = read(Files.readString(pinned), request.dir(), Overrides.none());
        PinnedCheckpoint heldCheckpoint =
                PinnedCheckpoint.of(Path.of(recipe.evaluation().model()), request.job());
        heldCheckpoint.pin();
        return Optional.of(new EvalFolder(request.dir(), recipe, heldCheckpoint));
    }

    /** Opens the folder to score this model. */
    static EvalFolder open(RunRequest request, Path model) throws IOException {
        Path dir = request.dir();
        PinnedCheckpoint.of(model, request.job()).pin();
        Disk.replace(dir.resolve(RunFolder.RECIPE), request.recipe().resolvedYaml());
        Disk.replace(dir.resolve(PINNED_RECIPE_FILE), withModel(request.recipe(), dir, model));
        return existing(request).orElseThrow();
    }

    private static String withModel(Recipe recipe, Path dir, Path model) {
        String override = "eval.model=" + TextNode.valueOf(model.toString());
        return read(recipe.resolvedYaml(), dir, new Overrides(List.of(override), Map.of()))
                .resolvedYaml();
    }

    private static Recipe read(String text, Path dir, Overrides overrides) {
        return RunRecipes.reader().read(text, PINNED_RECIPE_FILE, dir, overrides);
    }

    /** Returns the resolved recipe, with the current path of the pinned model. */
    String recipe() {
        Path path = heldCheckpoint.path();
        return path.toString().equals(model()) ? recipe.resolvedYaml() : withModel(recipe, dir, path);
    }

    /** Releases the held checkpoint and deletes the replayed model, if any. */
    void release() throws IOException {
        heldCheckpoint.release();
        Disk.delete(dir.resolve(REPLAYED_MODEL_DIR));
    }

    /** Unpins the model, so that another can be scored next. */
    void unpin() throws IOException {
        Files.deleteIfExists(dir.resolve(METADATA_FILE));
        Files.deleteIfExists(dir.resolve(PINNED_RECIPE_FILE));
    }

    /** The job's start time in epoch milliseconds. */
    long startedMs() throws IOException {
        return Files.getLastModifiedTime(dir.resolve(PINNED_RECIPE_FILE)).toMillis();
    }

    String model() {
        return recipe.evaluation().model();
    }

    Path results() {
        return dir.resolve(EvalScores.FOLDER);
    }

    /** Returns the metadata that the first evaluation process reported, or empty if none has reported yet. */
    Optional<EvalMetadata> metadata() throws IOException {
        Path file = dir.resolve(METADATA_FILE);
        try {
            return Optional.of(EvalMetadata.read(Files.readString(file)));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            String message = e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.toString();
            throw new IOException(
                    file + " cannot be read (" + message + "), so the fingerprint of the finished samples is unknown."
                            + " Without a copy of that file, submit the evaluation again",
                    e);
        }
    }

    void saveMetadata(EvalMetadata metadata) throws IOException {
        Disk.replace(dir.resolve(METADATA_FILE), metadata.toJson());
    }

    /** Whether the results are complete. The sample journal is deleted after they are written. */
    boolean isPublished(EvalMetadata metadata) throws IOException {
        Optional<Path> newest = EvalScores.file(dir);
        return newest.isPresent()
                && Files.getLastModifiedTime(newest.get()).toMillis() >= startedMs()
                && !Files.exists(results().resolve(SampleJournal.FOLDER).resolve(metadata.identity() + ".jsonl"));
    }
}
