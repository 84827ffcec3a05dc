package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.steelworks.core.device.Trust;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.recipe.HubRecipes;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.trust.ModelTrust;
import org.steelworks.ops.run.trust.TrustText;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code steel continue}: trains a finished run for more steps. The weights, optimizer state, data position and
 * schedule continue from the last step. The learning rate decay is not extended.
 */
@Command(
        name = "continue",
        description = "Train a finished run for more steps, from its last step and in the same folder.",
        mixinStandardHelpOptions = true)
public final class ContinueCommand implements Callable<Integer> {
    private static final String STEPS_PATTERN = "\\+[1-9][0-9]{0,17}";

    @Spec
    private CommandSpec spec;

    @Parameters(index = "0", paramLabel = "D", description = "Run folder.")
    private Path dir;

    @Option(names = "--steps", required = true, paramLabel = "+N", description = "Number of additional steps.")
    private String steps;

    @Option(
            names = "--rate-zero",
            description = "Run the additional steps even if their learning rate is 0, so that they do not change the"
                    + " weights.")
    private boolean allowZeroLearningRate;

    @Mixin
    private LocalTraining training;

    @Override
    public Integer call() throws Exception {
        if (!steps.matches(STEPS_PATTERN)) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "--steps is '" + steps + "': write +N, where N is the number of additional steps");
        }
        Path folder = dir.toAbsolutePath().normalize();
        Path recipeFile = folder.resolve(RunFolder.RECIPE);
        if (!Files.isRegularFile(recipeFile)) {
            throw new CommandFailure(
                    CommandFailure.NOT_FOUND,
                    folder + " holds no run: there is no " + RunFolder.RECIPE + "; name the --dir of a training run");
        }
        RunSpec.Training run = TuningRun.read(read(recipeFile, List.of()).training(), folder);
        TrainSpec originalTrain = run.train();
        requireFinished(folder, recipeFile, originalTrain.steps());
        long newTotalSteps = Math.addExact(originalTrain.steps(), Long.parseLong(steps.substring(1)));
        List<String> overrides = new ArrayList<>(List.of("train.steps=" + newTotalSteps));
        if (run.kind().isFineTuning()) {
            // Fine-tuning recipes derive the step count and the decay length, so set both explicitly.
            overrides.addAll(List.of(
                    "train.epochs=0",
                    "train.schedule.decay_steps=" + originalTrain.schedule().decaySteps()));
        }
        Recipe extendedRecipe = read(recipeFile, overrides);
        String zeroRateMessage =
                ZeroLearningRateRule.reason(extendedRecipe.training().train(), originalTrain.steps(), folder);
        if (zeroRateMessage != null && !allowZeroLearningRate) {
            throw new CommandFailure(CommandFailure.USAGE, zeroRateMessage);
        }
        overrides.addAll(training.overrides());
        Recipe recipe = read(recipeFile, overrides);
        HubRecipes.download(spec, recipe);
        Trust trust = ModelTrust.at(folder, Long.MAX_VALUE);
        if (trust.isRepairable()) {
            TrustText.warning(folder, trust).ifPresent(spec.commandLine().getErr()::println);
        }
        FolderRecipe.replace(folder, extendedRecipe.resolvedYaml());
        return training.run(spec, recipe, recipeFile.toString(), folder);
    }

    /**
     * Reads the recorded recipe without environment overrides, because the current variables may differ from the run's.
     */
    private Recipe read(Path recipeFile, List<String> overrides) {
        return RecipeOptions.requireTraining(
                HubRecipes.read(spec, recipeFile, new Overrides(overrides, Map.of()), null), recipeFile);
    }

    private static void requireFinished(Path folder, Path recipeFile, long steps) throws IOException {
        long completedSteps = FolderRecipe.steps(folder);
        if (completedSteps < steps) {
            throw new CommandFailure(
                    CommandFailure.USAGE,
                    "the run in " + folder + " has done " + completedSteps + " of its " + steps
                            + " steps: finish it first with steel train " + recipeFile + " --dir " + folder
                            + " --resume");
        }
    }
}
