package org.steelworks.ops.cli.recipe;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.ops.run.data.ShardCheck;
import org.steelworks.ops.run.export.UntrainedTokens;
import org.steelworks.ops.run.finetune.ExampleCount;
import org.steelworks.ops.run.finetune.UntrainedEos;
import org.steelworks.ops.run.recipe.SettingsRule;
import org.steelworks.ops.run.recipe.SettingsRule.Cpus;
import org.steelworks.ops.run.recipe.SettingsRule.Warning;
import org.steelworks.ops.run.tokens.RunTokens;

/**
 * Prints the {@link SettingsRule} warnings for a recipe and its stages, each with its key's source location. Reads from
 * disk.
 */
public final class RecipeWarnings {
    /** Used when the available CPUs are unknown. */
    private static final Cpus UNKNOWN = new Cpus(0, 0, 0);

    private RecipeWarnings() {}

    /** Returns the CPU usage of a recipe's workers on machines like this one. */
    public static Cpus localCpus(Recipe recipe, int workers, int machines) {
        Cpus.Machine machine =
                new Cpus.Machine(Runtime.getRuntime().availableProcessors(), (workers + machines - 1) / machines);
        return new Cpus(workers, recipe.spec().cluster().threadsPerWorker(), Collections.nCopies(machines, machine));
    }

    /** Prints the warnings of a recipe that trains. */
    public static void print(Recipe recipe, Cpus cpus, PrintWriter err) {
        print(recipe, "", cpus, err);
    }

    /**
     * Prints the warnings for a job of any kind.
     *
     * @param status the cluster's status from the API
     */
    public static void print(Recipe recipe, String job, JsonNode status, PrintWriter err) {
        if (recipe.spec().kind().trains()) {
            print(recipe, "", clusterCpus(recipe.training(), job, status), err);
            printEndTokenWarning(recipe, err);
        }
        for (int i = 0; i < recipe.stages().size(); i++) {
            Recipe stage = recipe.stages().get(i);
            if (stage.spec().kind().trains()) {
                print(stage, "stages." + (i + 1) + ".", clusterCpus(stage.training(), job, status), err);
            }
        }
    }

    /**
     * Warns if the end-of-turn token is untrained and LoRA cannot learn it. A run logs this itself, so only commands
     * that do not show the run's log call this.
     */
    public static void printEndTokenWarning(Recipe recipe, PrintWriter err) {
        UntrainedEos.warning(recipe.training()).ifPresent(warning -> print(recipe, "", warning, err));
    }

    /** Returns the job's CPU usage on the cluster. It is unknown if another active job may use the spare cores. */
    private static Cpus clusterCpus(RunSpec.Training run, String job, JsonNode status) {
        for (JsonNode other : status.path("jobs")) {
            String state = other.path("state").asText();
            if (!other.path("id").asText().equals(job)
                    && !Set.of("succeeded", "failed", "stopped").contains(state)) {
                return UNKNOWN;
            }
        }
        Map<String, Integer> workersByNode = new HashMap<>();
        status.path("workers")
                .forEach(worker -> workersByNode.merge(worker.path("node").asText(), 1, Integer::sum));
        List<Cpus.Machine> machines = new ArrayList<>();
        for (JsonNode node : status.path("nodes")) {
            int slots = workersByNode.getOrDefault(node.path("name").asText(), 0);
            if (slots > 0) {
                machines.add(new Cpus.Machine(node.path("cores").asInt(), slots));
            }
        }
        int workers =
                Math.min(run.cluster().maxWorkers(), status.path("workers").size());
        return new Cpus(workers, run.cluster().threadsPerWorker(), machines);
    }

    private static void print(Recipe recipe, String prefix, Cpus cpus, PrintWriter err) {
        RunSpec.Training run = recipe.training();
        TrainSpec train = run.train();
        Stream.of(
                        warmupWarning(run),
                        zeroRateWarning(run),
                        SettingsRule.checkNoDecay(
                                train, ParameterTable.of(run.model().spec())),
                        SettingsRule.checkLearningRate(run),
                        UntrainedTokens.warning(run),
                        SettingsRule.checkIdleCores(train, cpus))
                .flatMap(Optional::stream)
                .forEach(warning -> print(recipe, prefix, warning, err));
        printMistakes(recipe, prefix, err);
    }

    /** Prints the warnings about keys that contradict each other or the shards. A recipe that does not train has none. */
    static void printMistakes(Recipe recipe, PrintWriter err) {
        if (recipe.spec().kind().trains()) {
            printMistakes(recipe, "", err);
        }
    }

    private static void printMistakes(Recipe recipe, String prefix, PrintWriter err) {
        RunSpec.Training run = recipe.training();
        Stream.concat(
                        Stream.of(
                                        SettingsRule.checkMinimumRate(run.train()),
                                        SettingsRule.checkTeacherWeight(run.train()),
                                        SettingsRule.checkFeedback(run),
                                        SettingsRule.checkHeldOut(run.data()))
                                .flatMap(Optional::stream),
                        tokens(recipe).warnings().stream())
                .forEach(warning -> print(recipe, prefix, warning, err));
    }

    /** Returns what a new run of the recipe would decide, as far as this machine can tell. */
    static RunTokens tokens(Recipe recipe) {
        try {
            if (recipe.spec().kind().trains()) {
                return new ShardCheck(recipe, null).tokens();
            }
        } catch (RecipeException e) {
            // The commands that start or plan a run refuse it.
            LoggerFactory.getLogger(RecipeWarnings.class).debug("The recipe does not fit its shards", e);
        }
        return new RunTokens.FromRecipe(recipe);
    }

    private static void print(Recipe recipe, String prefix, Warning warning, PrintWriter err) {
        err.println("warning: "
                + new RecipeProblem(
                        RecipeProblem.Code.CONTRADICTION,
                        recipe.location(warning.key()),
                        prefix + warning.key(),
                        warning.problem(),
                        warning.hint()));
    }

    private static Optional<Warning> zeroRateWarning(RunSpec.Training run) {
        try {
            // Counting the rows is only worth its time if the recipe ends the decay itself.
            return run.train().schedule().decaySteps() == 0
                    ? Optional.empty()
                    : SettingsRule.checkZeroRate(
                            ExampleCount.withEstimatedSteps(run).train());
        } catch (IOException e) {
            // The run reports what is wrong with its files.
            return Optional.empty();
        }
    }

    private static Optional<Warning> warmupWarning(RunSpec.Training run) {
        try {
            OptionalLong steps =
                    ExampleCount.stepsBelow(run, run.train().schedule().warmupSteps());
            return steps.isEmpty() ? Optional.empty() : SettingsRule.warmup(run.train(), steps.getAsLong());
        } catch (IOException e) {
            // the run reads the same files and reports what is wrong with them
            return Optional.empty();
        }
    }
}
