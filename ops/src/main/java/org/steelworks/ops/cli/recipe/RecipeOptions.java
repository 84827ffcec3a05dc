package org.steelworks.ops.cli.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.jobs.pipeline.PipelineStages;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The options for a recipe file and its overrides. */
public final class RecipeOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Parameters(index = "0", paramLabel = "RECIPE", description = "Recipe file (YAML).")
    private Path recipe;

    @Option(
            names = "--set",
            paramLabel = "a.b=c",
            description = "Override a recipe key, such as train.global_batch=64 or train.optimizer.lr=3e-4; may be"
                    + " repeated.")
    private List<String> overrideArguments = new ArrayList<>();

    public Path file() {
        return recipe;
    }

    public Recipe read() {
        return read(null);
    }

    /** Reads the recipe with more overrides, which take precedence over {@code --set}. */
    public Recipe readWith(List<String> more) {
        return read(
                command,
                recipe,
                Stream.concat(overrideArguments.stream(), more.stream()).toList(),
                null);
    }

    /** @param dir a run folder whose pinned hub commits are kept, or null */
    public Recipe read(Path dir) {
        return read(command, recipe, overrideArguments, dir);
    }

    /**
     * Returns the recipe if it is a training recipe.
     *
     * @throws CommandFailure otherwise; the message names the right command
     */
    public static Recipe requireTraining(Recipe recipe, Path file) {
        RunKind kind = recipe.spec().kind();
        if (!kind.trains()) {
            String command = kind == RunKind.PREPARE ? "prepare" : "submit";
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "recipe " + file + " is of kind " + kind.key() + " and trains nothing: run it with steel " + command
                            + " " + file + ", or set its kind to " + RunKind.PRETRAIN.key());
        }
        return recipe;
    }

    /**
     * Adapts a recipe and its stages to the run in a folder, if any. An unset {@code data.template} takes the run's
     * value.
     */
    public static Recipe forResume(Recipe recipe, Path dir) throws IOException {
        PipelineStages folders = new PipelineStages(recipe, dir);
        List<Recipe> stages = new ArrayList<>();
        for (Recipe stage : recipe.stages()) {
            stages.add(forResume(stage, folders.folder(stages.size())));
        }
        return FolderRecipe.inheritRunDefaults(
                new Recipe(recipe.spec(), recipe.settings(), stages), dir, RunRecipes.reader());
    }

    /**
     * Reads a recipe file with overrides from options and the environment. {@code dir} is as for {@link #read(Path)}.
     */
    public static Recipe read(CommandSpec command, Path file, List<String> overrides, Path dir) {
        if (!Files.exists(file)) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND, "recipe " + file + ": there is no such file; check the path");
        }
        return HubRecipes.read(command, file, new Overrides(overrides, System.getenv()), dir);
    }
}
