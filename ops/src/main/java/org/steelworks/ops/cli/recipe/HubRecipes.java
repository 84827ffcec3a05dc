package org.steelworks.ops.cli.recipe;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.core.hub.HubDataUse;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.Setting;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.DownloadProgress;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.remote.hub.Hub;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.RunRecipes;
import picocli.CommandLine.Model.CommandSpec;

/** Reads recipes that may name Hugging Face Hub models, and downloads those models. */
public final class HubRecipes {
    private HubRecipes() {}

    /**
     * Reads a recipe and pins its hub names. Downloads no weights.
     *
     * @param dir a run folder whose pinned commits are kept, or null
     */
    public static Recipe read(CommandSpec command, Path file, Overrides overrides, Path dir) {
        try (DownloadProgress progress = new DownloadProgress(command)) {
            Hub hub = new Hub(HubSettings.ofProcess(), progress);
            return RunRecipes.reader()
                    .withHub(hub.withRecordedCommits(recordedHubModels(dir)))
                    .forRun(dir)
                    .read(file, overrides);
        }
    }

    /** Returns the Hub models recorded by the run in {@code dir}, or by each stage if it holds a pipeline. */
    private static List<HubReference> recordedHubModels(Path dir) {
        if (dir == null) {
            return List.of();
        }
        List<HubReference> uses = new ArrayList<>();
        try (Stream<Path> entries = Files.list(dir)) {
            Stream<Path> stages =
                    entries.filter(entry -> entry.getFileName().toString().matches("[0-9]+-[a-z]+"));
            for (Path run : Stream.concat(Stream.of(dir), stages.sorted()).toList()) {
                Path recipe = run.resolve(RunFolder.RECIPE);
                if (Files.isRegularFile(recipe)) {
                    uses.addAll(RunRecipes.reader().hubNames(Files.readString(recipe), RunFolder.RECIPE, run));
                }
            }
            return uses;
        } catch (IOException e) {
            // A new run has no folder yet. An unreadable folder is reported later, when the run opens it.
            return uses;
        }
    }

    /** Downloads all Hub models and tokenizers that the recipe references. */
    public static void download(CommandSpec command, Recipe recipe) {
        warnIfNotOnHub(command, recipe);
        recipe.hubModels().forEach(use -> HubArguments.fetch(command, use.name(), use.part()));
    }

    /** @param dir the run's folder, or null for a new run */
    public static void downloadData(CommandSpec command, Recipe recipe, Path dir) throws IOException {
        for (HubDataUse use : RecipeReader.hubData(recipe.resolvedYaml(), dir)) {
            DataArguments.fetch(command, use.data(), use.part());
        }
    }

    /** Downloads only the tokenizer of a training recipe. Pretraining also needs those of its starting model and its teacher. */
    public static void downloadTokenizer(CommandSpec command, Recipe recipe) {
        String key = recipe.training().model().tokenizer() == null ? "model.init" : "model.tokenizer";
        recipe.hubModels().stream()
                .filter(use -> use.key().equals(key)
                        || (FixedRecipeKeys.COPIED_MODELS.contains(use.key())
                                && !recipe.spec().kind().isFineTuning()))
                .forEach(use -> HubArguments.fetch(command, use.name(), HubPart.TOKENIZER));
    }

    /**
     * Explains why a value that looks like a hub name is treated as a path, before a later step fails on the missing
     * path.
     */
    public static void warnIfNotOnHub(CommandSpec command, Recipe recipe) {
        for (Setting setting : recipe.settings()) {
            if (setting.notOnHub() != null) {
                command.commandLine()
                        .getErr()
                        .println("warning: " + setting.key() + ": there is no folder " + setting.text() + ", and "
                                + setting.notOnHub().getMessage());
            }
        }
        recipe.stages().forEach(stage -> warnIfNotOnHub(command, stage));
    }
}
