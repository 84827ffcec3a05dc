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
import org.steelworks.ops.run.files.RunFolder;
import org.steelworks.ops.run.files.RunRecipes;

/**
 * The files of an evaluation job: {@code recipe.resolved.yaml}, {@code evaluation.yaml} (pins the checkpoint that was
 * newest at the start), {@code evaluation.json} (the {@link EvalAbout}) and {@code results}.
 */
final class EvalFolder {
    private static final String PINNED = "evaluation.yaml";
    private static final String ABOUT = "evaluation.json";
    /** Holds the model of {@code RUN@STEP} until it is scored. */
    private static final String REPLAYED = "replayed";

    private final Path dir;
    private final Recipe recipe;
    private final HeldCheckpoint held;

    private EvalFolder(Path dir, Recipe recipe, HeldCheckpoint held) {
        this.dir = dir;
        this.recipe = recipe;
        this.held = held;
    }

    /** Opens the folder for the pinned model, or for the recipe's model if none is pinned yet. */
    static EvalFolder open(RunRequest request) throws IOException {
        Optional<EvalFolder> begun = begun(request);
        return begun.isPresent()
                ? begun.get()
                : open(request, Path.of(request.recipe().evaluation().model()));
    }

    /**
     * Returns the task that chooses the job's checkpoint, or empty if none is needed or an earlier choice is still
     * valid.
     */
    static Optional<FindCheckpoint> search(RunRequest request) throws IOException {
        EvaluationSpec wanted = request.recipe().evaluation();
        if (wanted.checkpoints().equals(EvaluationSpec.ALL)) {
            return Optional.empty();
        }
        Path model = Path.of(wanted.model());
        Optional<EvalFolder> begun = begun(request);
        boolean needed = StepName.of(model).isPresent()
                ? begun.filter(folder -> Files.exists(folder.held.place())).isEmpty()
                : begun.isEmpty() && FindCheckpoint.holdsCheckpoints(model);
        return needed
                ? Optional.of(
                        new FindCheckpoint(request.job(), model, request.dir().resolve(REPLAYED), request.confined()))
                : Optional.empty();
    }

    /** Opens an evaluation that was started earlier, if there is one. */
    static Optional<EvalFolder> begun(RunRequest request) throws IOException {
        Path pinned = request.dir().resolve(PINNED);
        if (!Files.exists(pinned)) {
            return Optional.empty();
        }
        Recipe recipe = read(Files.readString(pinned), request.dir(), Overrides.none());
        HeldCheckpoint held = HeldCheckpoint.of(Path.of(recipe.evaluation().model()), request.job());
        held.hold();
        return Optional.of(new EvalFolder(request.dir(), recipe, held));
    }

    /** Opens the folder to score this model. */
    static EvalFolder open(RunRequest request, Path model) throws IOException {
        Path dir = request.dir();
        HeldCheckpoint.of(model, request.job()).hold();
        Disk.replace(dir.resolve(RunFolder.RECIPE), request.recipe().resolvedYaml());
        Disk.replace(dir.resolve(PINNED), with(request.recipe(), dir, model));
        return begun(request).orElseThrow();
    }

    private static String with(Recipe recipe, Path dir, Path model) {
        String override = "eval.model=" + TextNode.valueOf(model.toString());
        return read(recipe.resolvedYaml(), dir, new Overrides(List.of(override), Map.of()))
                .resolvedYaml();
    }

    private static Recipe read(String text, Path dir, Overrides overrides) {
        return RunRecipes.reader().read(text, PINNED, dir, overrides);
    }

    /** Returns the resolved recipe, with the current path of the pinned model. */
    String recipe() {
        Path place = held.place();
        return place.toString().equals(model()) ? recipe.resolvedYaml() : with(recipe, dir, place);
    }

    /** Releases the held checkpoint and deletes the replayed model, if any. */
    void release() throws IOException {
        held.release();
        Disk.delete(dir.resolve(REPLAYED));
    }

    /** Unpins the model, so that another can be scored next. */
    void forget() throws IOException {
        Files.deleteIfExists(dir.resolve(ABOUT));
        Files.deleteIfExists(dir.resolve(PINNED));
    }

    /** The job's start time in epoch milliseconds. */
    long beganMs() throws IOException {
        return Files.getLastModifiedTime(dir.resolve(PINNED)).toMillis();
    }

    String model() {
        return recipe.evaluation().model();
    }

    Path results() {
        return dir.resolve(EvalScores.FOLDER);
    }

    /** The model and fingerprint that the first process reported; empty before there was one. */
    Optional<EvalAbout> about() throws IOException {
        Path file = dir.resolve(ABOUT);
        try {
            return Optional.of(EvalAbout.read(Files.readString(file)));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        } catch (IOException e) {
            String why = e instanceof JsonProcessingException json ? json.getOriginalMessage() : e.toString();
            throw new IOException(
                    file + " cannot be read (" + why + "), so the fingerprint of the finished samples is unknown."
                            + " Without a copy of that file, submit the evaluation again",
                    e);
        }
    }

    void keep(EvalAbout about) throws IOException {
        Disk.replace(dir.resolve(ABOUT), about.write());
    }

    /** Whether the results are complete. The sample journal is deleted after they are written. */
    boolean isPublished(EvalAbout about) throws IOException {
        Optional<Path> newest = EvalScores.file(dir);
        return newest.isPresent()
                && Files.getLastModifiedTime(newest.get()).toMillis() >= beganMs()
                && !Files.exists(results().resolve(SampleJournal.FOLDER).resolve(about.identity() + ".jsonl"));
    }
}
