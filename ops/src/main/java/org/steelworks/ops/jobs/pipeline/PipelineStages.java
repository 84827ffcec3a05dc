package org.steelworks.ops.jobs.pipeline;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.run.files.RunRecipes;

/** The stages of a pipeline, counted from 0: where their files are, and their recipes once the stage before has ended. */
public final class PipelineStages {
    private final List<Recipe> recipes;
    private final Path dir;

    /** @param dir folder of the pipeline, absolute; each stage has one in it */
    public PipelineStages(Recipe pipeline, Path dir) {
        this.recipes = pipeline.stages();
        this.dir = dir;
    }

    /** How many there are. */
    public int count() {
        return recipes.size();
    }

    /** What a stage does. */
    public RunKind kind(int stage) {
        return recipes.get(stage).spec().kind();
    }

    /** What people call it, such as {@code 2-sft}. */
    public String name(int stage) {
        return stage + 1 + "-" + kind(stage).key();
    }

    /** Folder of a stage's files. */
    public Path folder(int stage) {
        return dir.resolve(name(stage));
    }

    /**
     * The recipe of a stage, with the model of the stage before. Blocks on the disk.
     *
     * @param options above it, as of {@link Overrides}
     * @throws RecipeException when that model is not there, or the recipe does not fit it
     */
    public Recipe recipe(int stage, List<String> options) {
        List<String> all = new ArrayList<>();
        if (trainedBefore(stage) >= 0) {
            String key = kind(stage) == RunKind.EVAL ? "eval.model" : "model.init";
            all.add(key + "="
                    + JsonNodeFactory.instance.textNode(
                            folder(trainedBefore(stage)).toString()));
        }
        all.addAll(options);
        return RunRecipes.reader()
                .forRun(folder(stage))
                .read(
                        recipes.get(stage).resolvedYaml(),
                        "recipe of stage " + name(stage),
                        dir,
                        new Overrides(all, Map.of()));
    }

    /** The newest stage before that made a model; -1 for none. */
    private int trainedBefore(int stage) {
        int before = stage - 1;
        while (before >= 0 && !kind(before).trains()) {
            before--;
        }
        return before;
    }
}
