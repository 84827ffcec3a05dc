package org.steelworks.ops.jobs.pipeline;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.run.history.RunInputs;
import org.steelworks.ops.run.recipe.RunRecipes;

/**
 * The folders and recipes of a pipeline's stages, indexed from 0. A stage's recipe can be resolved once the previous
 * stage has ended.
 */
public final class PipelineStages {
    private final List<Recipe> recipes;
    private final Path dir;

    /** @param dir the pipeline's absolute folder, with one subfolder per stage */
    public PipelineStages(Recipe pipeline, Path dir) {
        this.recipes = pipeline.stages();
        this.dir = dir;
    }

    public int count() {
        return recipes.size();
    }

    public RunKind kind(int stage) {
        return recipes.get(stage).spec().kind();
    }

    /** A stage's display and folder name, such as {@code 2-sft}. */
    public String name(int stage) {
        return stage + 1 + "-" + kind(stage).key();
    }

    /** Folder of a stage's files. */
    public Path folder(int stage) {
        return dir.resolve(name(stage));
    }

    /**
     * Resolves a stage's recipe with the earlier stages' models that it starts or learns from. Blocks on disk I/O.
     *
     * @param options overrides, as in {@link Overrides}
     * @throws RecipeException if that model is missing or incompatible with the recipe
     */
    public Recipe recipe(int stage, List<String> options) {
        List<String> overrides = new ArrayList<>();
        if (previousTrainingStage(stage) >= 0) {
            String key = kind(stage) == RunKind.EVAL ? "eval.model" : "model.init";
            overrides.add(key + "="
                    + JsonNodeFactory.instance.textNode(
                            folder(previousTrainingStage(stage)).toString()));
        }
        if (kind(stage).trains()) {
            recipes.get(stage).training().train().distill().stream()
                    .flatMapToInt(distill -> DistillSpec.stageOf(distill.source()).stream())
                    .forEach(number -> overrides.add(FixedRecipeKeys.TEACHER + "="
                            + JsonNodeFactory.instance.textNode(
                                    folder(number - 1).toString())));
        }
        overrides.addAll(options);
        return RunRecipes.reader()
                .forRun(folder(stage))
                .read(
                        recipes.get(stage).resolvedYaml(),
                        "recipe of stage " + name(stage),
                        dir,
                        new Overrides(overrides, Map.of()));
    }

    /**
     * Refuses a stage that has trained from other weights than the preceding training stage has. Reads both models.
     *
     * @throws IllegalArgumentException with the cause and a remedy
     */
    public void requireCurrentStart(int stage) {
        if (!hasStartedFromEarlierStage(stage)) {
            return;
        }
        Path previous = folder(previousTrainingStage(stage));
        if (RunInputs.beganWithOtherWeights(folder(stage), previous)) {
            throw new IllegalArgumentException("stage " + name(stage) + " began with another starting model than "
                    + previous + " holds, so its steps do not belong to this pipeline. To train the stage again,"
                    + " move or delete " + folder(stage) + ", and start the pipeline again in the same folder");
        }
    }

    boolean hasStartedFromEarlierStage(int stage) {
        return previousTrainingStage(stage) >= 0 && RunInputCopies.hasStarted(folder(stage));
    }

    /** The closest earlier stage that trains a model, or -1. */
    private int previousTrainingStage(int stage) {
        int before = stage - 1;
        while (before >= 0 && !kind(before).trains()) {
            before--;
        }
        return before;
    }
}
