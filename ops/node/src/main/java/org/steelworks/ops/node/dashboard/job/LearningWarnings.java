package org.steelworks.ops.node.dashboard.job;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.slf4j.LoggerFactory;
import org.steelworks.core.html.Html;
import org.steelworks.core.job.JobView;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.recipe.FixedRecipeKeys;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.recipe.RunInputCopies;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.ops.node.dashboard.page.Words;
import org.steelworks.ops.run.curves.RewardSignal;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.recipe.FolderRecipe;
import org.steelworks.ops.run.recipe.SettingsRule;

/** The warnings about what a fine-tuning run learns. They come from its folder, and so outlast its events. */
record LearningWarnings(Html html, Words words) {
    /** Blocks on disk I/O. */
    void render(JobView job) {
        RunKind kind = RunKind.ofJob(job.kind());
        Path dir = Path.of(job.dir());
        if (kind.hasRewards()) {
            render(new RewardSignal(dir, job.steps()).warning(job.step()));
        }
        if (kind.isFineTuning()) {
            RunInputCopies.storedModel(dir)
                    .flatMap(model -> checkLearningRate(kind, model, dir))
                    .ifPresent(warning -> render(warning.reason()));
        }
    }

    private static Optional<SettingsRule.Warning> checkLearningRate(RunKind kind, ModelSpec model, Path dir) {
        try {
            Map<String, String> values =
                    RecipeReader.yamlValuesByKey(FolderRecipe.recorded(dir), RunFolder.RECIPE, dir);
            return SettingsRule.checkLearningRate(
                    kind,
                    Double.parseDouble(values.getOrDefault("train.optimizer.lr", "0")),
                    ParameterTable.of(model).elements(),
                    !values.getOrDefault("lora.rank", "0").equals("0"),
                    !values.getOrDefault(FixedRecipeKeys.ENVIRONMENT_URL, "null")
                            .equals("null"));
        } catch (IOException | RecipeException e) {
            // A resume of the run reports what is wrong with its recipe.
            LoggerFactory.getLogger(LearningWarnings.class).debug("The recipe in {} cannot be read", dir, e);
            return Optional.empty();
        }
    }

    private void render(Reason warning) {
        if (!warning.isEmpty()) {
            html.open("div", "class", "reason")
                    .raw(words.eventBadge("warning"))
                    .text(" ")
                    .raw(words.reason(warning))
                    .close("div");
        }
    }
}
