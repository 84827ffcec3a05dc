package org.steelworks.ops.cli.recipe;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.run.data.SourcePasses;
import org.steelworks.ops.run.finetune.TuningPasses;
import org.steelworks.ops.run.finetune.Workload;

/** Estimates how many passes a recipe makes over each data source, before its run starts. Reads from disk. */
public final class RecipePasses {
    private RecipePasses() {}

    /** The passes and their warnings as lines, for a recipe of any kind and its stages. */
    public static List<String> ofJob(Recipe recipe) {
        List<String> lines = new ArrayList<>();
        if (recipe.spec() instanceof RunSpec.Training run) {
            // encoding takes seconds, and only packing makes the number of rows a poor estimate
            boolean encodes = run.kind().isFineTuning()
                    && run.examples().packed()
                    && run.model().init() != null;
            SourcePasses passes = of(recipe, encodes ? Workload.of(run) : Workload.full(run));
            passes.lines().forEach(line -> lines.add(run.kind().isFineTuning() ? "about " + line : line));
            lines.addAll(passes.warnings());
        }
        for (int i = 0; i < recipe.stages().size(); i++) {
            for (String line : ofJob(recipe.stages().get(i))) {
                lines.add("stage " + (i + 1) + ": " + line);
            }
        }
        return lines;
    }

    /** Returns no passes for a fork, whose data come from its parent's folder. */
    static SourcePasses of(Recipe recipe, Workload workload) {
        RunSpec.Training run = recipe.training();
        if (run.fork() != null) {
            return new SourcePasses(List.of());
        }
        return run.kind().isFineTuning() ? TuningPasses.estimated(run, workload) : RecipeAdvice.passes(recipe);
    }
}
