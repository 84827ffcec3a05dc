package org.steelworks.ops.node.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.Trust;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.recipe.RecipeException;
import org.steelworks.core.recipe.RecipeProblem;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.experiment.ForkCache;
import org.steelworks.ops.node.dashboard.job.RunPage;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.http.ErrorCode;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.node.http.ShownRecipe;
import org.steelworks.ops.node.status.SampleCluster;
import org.steelworks.ops.run.files.Completions;

class ShownRecipeTest {
    private static String pageAfter(Exception failure, Path folder) {
        return page(
                ShownRecipe.await(CompletableFuture.failedFuture(failure), new JobId("sft-0001"), "request-7")
                        .toCompletableFuture()
                        .join(),
                folder);
    }

    private static String page(ShownRecipe recipe, Path folder) {
        SampleCluster cluster = new SampleCluster().in(folder);
        JobView job = cluster.job("sft-0001", JobState.RUNNING, Trust.UNKNOWN);
        return RunPage.render(
                Language.EN,
                job,
                cluster.snapshot(),
                ChartPanels.Run.of(job, new RunCurves()),
                List.of(),
                List.of(),
                recipe,
                PageRequest.EMPTY,
                Completions.NONE,
                Optional.empty(),
                new ForkCache().tree(job, cluster.snapshot()));
    }

    @Test
    void shouldNameTheModelTheTeacherAndTheFirstSourcesAsTextWithoutSecrets(@TempDir Path folder) {
        Map<String, String> values = Map.of(
                "model.init", "Qwen/Qwen3-0.6B",
                "distill.teacher", "/srv/models/<b>big",
                "data.train", "[{path: \"s3://ann:canary@store/a\"}" + ", {path: \"/b\"}".repeat(4) + "]");

        assertThat(page(ShownRecipe.of(values), folder))
                .contains(">Qwen/Qwen3-0.6B</span>", "<dt>Teacher</dt>", ">models/&lt;b&gt;big</span>", "and 2 more")
                .doesNotContain("canary", "<b>");
    }

    @Test
    void shouldShowWhyARecipeIsInvalidAsTextWithoutSecrets(@TempDir Path folder) {
        RecipeProblem problem = new RecipeProblem(
                RecipeProblem.Code.WRONG_VALUE, "recipe.yaml:3", "<b>", "s3://ann:canary@store/x is wrong", "Fix it");

        assertThat(pageAfter(new RecipeException(List.of(problem)), folder))
                .contains("recipe of job sft-0001 cannot be read", "recipe.yaml:3: &lt;b&gt;", "the same release")
                .doesNotContain("canary");
    }

    @Test
    void shouldShowARefusalAndWhereTheLogHasAnUnexpectedFailure(@TempDir Path folder) {
        assertThat(pageAfter(ErrorCode.UNAVAILABLE.exception("the database is down", "Start it"), folder))
                .contains("cannot be read from the job database: the database is down", "steel status");
        assertThat(pageAfter(new TimeoutException(), folder)).contains("does not answer within 2 s", "steel status");
        assertThat(pageAfter(new IllegalStateException("a defect"), folder))
                .contains("IllegalStateException", "request request-7");
    }

    @Test
    void shouldBeQuietIfThereIsNoRecipe(@TempDir Path folder) {
        assertThat(pageAfter(ErrorCode.NO_SUCH_ROUTE.exception("the job was deleted", "List the jobs"), folder))
                .contains("has no recipe of this job")
                .doesNotContain("cannot be read");
    }
}
