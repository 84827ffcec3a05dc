package org.steelworks.ops.cli.finetune;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.hub.DataPart;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.ops.cli.console.DataArguments;
import org.steelworks.ops.cli.console.ExportProgress;
import org.steelworks.ops.cli.console.HubArguments;
import org.steelworks.ops.cli.console.Invocation;
import org.steelworks.ops.cli.console.StepArguments;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.run.export.ModelExporter;
import org.steelworks.ops.workflow.finetune.FinetuneConsole;
import picocli.CommandLine.Model.CommandSpec;

/** Shows a fine-tuning's messages and progress on a command's standard error. */
public record CommandConsole(CommandSpec command) implements FinetuneConsole {
    @Override
    public void println(String line) {
        command.commandLine().getErr().println(line);
    }

    @Override
    public void note(String line) {
        Invocation.of(command).note(line);
    }

    @Override
    public Recipe readRecipe(Path file, List<String> overrides, Path run) throws IOException {
        Recipe recipe = RecipeOptions.read(command, file, overrides, run);
        return run == null ? recipe : RecipeOptions.forResume(recipe, run);
    }

    @Override
    public List<Path> localData(List<Path> inputs, DataPart.Kind kind, Path out) throws IOException {
        return DataArguments.local(command, inputs, kind, out);
    }

    @Override
    public Path localModel(Path model, HubPart part) {
        return HubArguments.resolveToLocal(command, model, part);
    }

    @Override
    public Path localStep(Path model) {
        return StepArguments.resolveToLocal(command, model);
    }

    @Override
    public void download(Recipe recipe) {
        HubRecipes.download(command, recipe);
    }

    @Override
    public void downloadTokenizer(Recipe recipe) {
        HubRecipes.downloadTokenizer(command, recipe);
    }

    @Override
    public ModelExporter.Listener exportProgress() {
        return new ExportProgress(command);
    }
}
