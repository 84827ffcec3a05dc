package org.steelworks.ops.cli.train;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.jobs.pipeline.PipelineStages;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code steel train}: runs a recipe on an embedded cluster on this machine. */
@Command(
        name = "train",
        description = "Pretrain or fine-tune (SFT, DPO, GRPO) a model from a recipe on this machine.",
        mixinStandardHelpOptions = true)
public final class TrainCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "RECIPE", description = "Recipe file (YAML).")
    private Path recipe;

    @Option(
            names = "--dir",
            paramLabel = "D",
            description = "Run folder, for checkpoints, metrics and logs (default: ${DEFAULT-VALUE}).")
    private Path dir = Path.of("run");

    @Option(
            names = "--set",
            paramLabel = "a.b=c",
            description = "Override a recipe key, such as the batch size (train.global_batch=64) or learning rate"
                    + " (train.optimizer.lr=3e-4); may be repeated.")
    private List<String> setOverrides = new ArrayList<>();

    @Option(
            names = "--resume",
            description =
                    "Resume the run in the folder from its newest checkpoint. An empty folder is first restored from"
                            + " checkpoint.mirror.")
    private boolean resume;

    @Mixin
    private LocalTraining training;

    @Mixin
    private NotifyOption notify;

    @Override
    public Integer call() throws Exception {
        return notify.around(spec, dir, training, this::train);
    }

    private int train() throws Exception {
        Path folder = dir.toAbsolutePath().normalize();
        if (Files.isRegularFile(recipe)) {
            new ConsoleMirror(spec).beforeTraining(recipe, setOverrides, folder, resume);
        }
        Recipe parsed = RecipeOptions.read(spec, recipe, setOverrides, folder);
        if (parsed.spec().kind() == RunKind.PIPELINE) {
            PipelineStages stages = new PipelineStages(RecipeOptions.forResume(parsed, folder), folder);
            requireNewOrResume(
                    IntStream.range(0, stages.count()).mapToObj(stages::folder).toList());
            HubRecipes.downloadData(spec, parsed, folder);
            HubRecipes.download(spec, parsed);
            return new LocalPipeline(spec, training, stages).run(recipe.toString());
        }
        List<String> overrides = new ArrayList<>(setOverrides);
        overrides.addAll(training.overrides());
        Recipe trainingRecipe =
                RecipeOptions.requireTraining(RecipeOptions.read(spec, recipe, overrides, folder), recipe);
        requireNewOrResume(List.of(folder));
        HubRecipes.downloadData(spec, trainingRecipe, folder);
        HubRecipes.download(spec, trainingRecipe);
        return training.run(spec, RecipeOptions.forResume(trainingRecipe, folder), recipe.toString(), folder);
    }

    /** @param folders the run's folder, or those of a pipeline's stages */
    private void requireNewOrResume(List<Path> folders) {
        Optional<Path> used =
                folders.stream().filter(LocalTraining::containsRun).findFirst();
        if (used.isEmpty() && resume) {
            LocalTraining.sayNothingToResume(spec, dir);
        } else if (used.isPresent() && !resume) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    used.get()
                            + " already holds a run: add --resume to continue it, or name another folder with --dir");
        }
    }
}
