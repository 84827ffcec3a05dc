package org.steelworks.ops.cli.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.jobs.pipeline.PipelineStages;
import org.steelworks.ops.run.files.FolderRecipe;
import org.steelworks.ops.run.files.RunRecipes;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** A recipe file and what stands above it. */
public final class RecipeOptions {
    @Spec(Spec.Target.MIXEE)
    private CommandSpec command;

    @Parameters(index = "0", paramLabel = "RECIPE", description = "Recipe file (YAML).")
    private Path recipe;

    @Option(
            names = "--set",
            paramLabel = "a.b=c",
            description = "Override a recipe key, such as the batch size (train.global_batch=64) or learning rate"
                    + " (train.optimizer.lr=3e-4); may be repeated.")
    private List<String> sets = new ArrayList<>();

    public Path file() {
        return recipe;
    }

    public Recipe read() {
        return read(null);
    }

    /** @param dir a folder whose run, if it has one, keeps the commits of its hub models; or null */
    public Recipe read(Path dir) {
        return read(command, recipe, sets, dir);
    }

    /**
     * A recipe that a training command takes.
     *
     * @throws CommandFailure where it is of another kind, naming the command for it
     */
    public static Recipe training(Recipe recipe, Path file) {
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

    /** The recipe, or each of its stages, for the run that a folder may hold: an absent {@code data.template} is the run's. */
    public static Recipe resuming(Recipe recipe, Path dir) throws IOException {
        PipelineStages folders = new PipelineStages(recipe, dir);
        List<Recipe> stages = new ArrayList<>();
        for (Recipe stage : recipe.stages()) {
            stages.add(resuming(stage, folders.folder(stages.size())));
        }
        return FolderRecipe.resuming(new Recipe(recipe.spec(), recipe.settings(), stages), dir, RunRecipes.reader());
    }

    /** Reads a recipe file with options and environment above it; {@code dir} is as for {@link #read(Path)}. */
    public static Recipe read(CommandSpec command, Path file, List<String> sets, Path dir) {
        if (!Files.exists(file)) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND, "recipe " + file + ": there is no such file; check the path");
        }
        return HubRecipes.read(command, file, new Overrides(sets, System.getenv()), dir);
    }
}
