package org.steelworks.ops.node.wiring;

import com.fasterxml.jackson.databind.JsonNode;
import com.typesafe.config.Config;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.hub.HubReference;
import org.steelworks.core.job.RecipeSource;
import org.steelworks.core.node.NodeSettings;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.core.spec.RunKind;
import org.steelworks.data.shard.ShardCopies;
import org.steelworks.ops.node.http.RecipeCheck;
import org.steelworks.ops.platform.child.ChildTasks;
import org.steelworks.ops.platform.child.TaskListener;
import org.steelworks.ops.remote.hub.HubSettings;
import org.steelworks.ops.run.data.ShardCheck;
import org.steelworks.ops.run.finetune.SubmittedExamples;
import org.steelworks.ops.run.inputs.ReadRecipe;
import org.steelworks.ops.run.recipe.RunRecipes;

/** Checks that the files of a submitted recipe exist on this node. Only child processes open the files. */
record SubmitCheck(ChildTasks tasks, ShardCopies copies, MissingFilesRule rule, HubSettings hub)
        implements RecipeCheck {
    /** The survey of examples is informational, so a submission continues without it after this timeout. */
    private static final Duration SURVEY_TIMEOUT = Duration.ofSeconds(10);

    private static final RecipeCheck.Result NO_FINDINGS = new RecipeCheck.Result(List.of(), List.of());
    private static final Logger LOG = LoggerFactory.getLogger(SubmitCheck.class);

    static SubmitCheck of(ChildTasks tasks, Config config, NodeSettings settings) {
        boolean hasOtherNodes = NodeFeed.isJoinable(settings);
        MissingFilesRule rule = new MissingFilesRule(
                settings.name(), hasOtherNodes, hasOtherNodes && config.getInt("steel.cluster.control-nodes") > 1);
        return new SubmitCheck(tasks, NodeFeed.shardCopies(config), rule, HubSettings.ofProcess());
    }

    @Override
    public RecipeCheck.Result check(String text, String name, Path folder, Path dir, boolean confined)
            throws IOException {
        List<HubReference> models = RunRecipes.reader().hubNames(text, name, folder);
        if (!models.isEmpty() && !HubLookups.ensureCached(models, confined ? hub.anonymous() : hub)) {
            return NO_FINDINGS;
        }
        Recipe recipe;
        try {
            recipe = tasks.run(new ReadRecipe(new RecipeSource(text, name, folder.toString(), List.of())));
        } catch (RecipeException e) {
            return NO_FINDINGS;
        }
        List<RecipeProblem> misfits =
                recipe.spec().kind() == RunKind.PRETRAIN || !recipe.stages().isEmpty()
                        ? tasks.run(new ShardCheck(recipe, dir))
                        : List.of();
        if (!misfits.isEmpty()) {
            throw new IOException(new RecipeException(misfits).getMessage());
        }
        RecipeCheck.Result result = rule.decide(RecipeFiles.missing(recipe, copies::localPath));
        return result.missing().isEmpty()
                ? new RecipeCheck.Result(List.of(), result.unchecked(), survey(recipe))
                : result;
    }

    private List<JsonNode> survey(Recipe recipe) throws IOException {
        long deadlineNs = System.nanoTime() + SURVEY_TIMEOUT.toNanos();
        try {
            return tasks.run(new SubmittedExamples(recipe), new TaskListener() {
                @Override
                public boolean cancelled() {
                    return System.nanoTime() - deadlineNs > 0;
                }
            });
        } catch (CancellationException e) {
            LOG.info(
                    "A submit has no report of its examples, which were not read within {} s",
                    SURVEY_TIMEOUT.toSeconds());
            return List.of();
        }
    }
}
