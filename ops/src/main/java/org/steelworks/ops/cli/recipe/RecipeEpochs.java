package org.steelworks.ops.cli.recipe;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.data.finetune.row.ReportLine;
import org.steelworks.ops.run.data.SourceEpochs;
import org.steelworks.ops.run.finetune.TuningPasses;
import org.steelworks.ops.run.finetune.Workload;

/** Estimates the number of epochs over each data source of a recipe, before its run starts. Reads from disk. */
public final class RecipeEpochs {
    private RecipeEpochs() {}

    /** Returns printable lines with the epoch counts and related warnings, for a recipe of any kind and its stages. */
    public static List<String> ofJob(Recipe recipe) {
        List<String> lines = new ArrayList<>();
        if (recipe.spec() instanceof RunSpec.Training run) {
            // Tokenizing takes seconds, so do it only with packing, which makes the example count a poor estimate of
            // the sample count.
            boolean needsTokenization = run.kind().isFineTuning()
                    && run.examples().packed()
                    && run.model().init() != null;
            SourceEpochs epochs = of(recipe, needsTokenization ? Workload.of(run) : Workload.full(run));
            epochs.lines().forEach(line -> lines.add(run.kind().isFineTuning() ? "about " + line : line));
            lines.addAll(ReportLine.print(epochs.warnings()));
        }
        for (int i = 0; i < recipe.stages().size(); i++) {
            for (String line : ofJob(recipe.stages().get(i))) {
                lines.add("stage " + (i + 1) + ": " + line);
            }
        }
        return lines;
    }

    /** Estimates the epochs per source. The result is empty for a fork, whose data comes from its parent's folder. */
    static SourceEpochs of(Recipe recipe, Workload workload) {
        RunSpec.Training run = recipe.training();
        if (run.fork() != null) {
            return new SourceEpochs(List.of());
        }
        return run.kind().isFineTuning() ? TuningPasses.estimated(run, workload) : RecipeAdvice.epochs(recipe);
    }
}
