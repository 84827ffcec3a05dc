package org.steelworks.ops.node.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.testkit.TestModels;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.experiment.ForkCache;
import org.steelworks.ops.node.dashboard.job.RunPage;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.node.http.ShownRecipe;
import org.steelworks.ops.node.status.SampleCluster;
import org.steelworks.ops.run.curves.SampleSteps;
import org.steelworks.ops.run.files.Completions;
import org.steelworks.ops.run.folder.RunFolder;
import org.steelworks.ops.run.start.InitialModelCopy;

class LearningWarningsTest {
    @TempDir
    Path run;

    private Language language = Language.EN;

    private String page(long step) {
        JobView job = new JobView(
                new JobId("grpo-0001"),
                "a",
                "grpo",
                JobState.RUNNING,
                Reason.NONE,
                0,
                step,
                100,
                null,
                null,
                1,
                1,
                run.toString(),
                0,
                0,
                null,
                null,
                0,
                null,
                null,
                false,
                JobView.Results.NONE,
                null,
                null);
        SampleCluster cluster = new SampleCluster();
        return RunPage.render(
                language,
                job,
                cluster.snapshot(),
                ChartPanels.Run.of(job, new RunCurves()),
                List.of(),
                List.of(),
                ShownRecipe.of(Map.of()),
                PageRequest.EMPTY,
                Completions.NONE,
                Optional.empty(),
                new ForkCache().tree(job, cluster.snapshot()));
    }

    private String pageWithRecipe(String keys) throws IOException {
        Files.writeString(
                run.resolve(RunFolder.RECIPE), "kind: grpo\nmodel: {init: /m}\ndata: {train: [{path: /p}]}\n" + keys);
        InitialModelCopy.saveConfig(TestModels.small().build(), run);
        return page(0);
    }

    @Test
    void shouldShowAMissingRewardSignalWhileItLasts() throws IOException {
        for (int step = 1; step <= 26; step++) {
            SampleSteps.append(run, step, Map.of("reward", 0.0, "equal_groups", step <= 25 ? 1 : 0.5));
        }

        assertThat(page(25)).contains("Warning", "no reward signal in the last 20 steps");
        assertThat(page(26)).doesNotContain("Warning", "reward signal");
    }

    @Test
    void shouldShowALearningRateThatIsFarTooHighForItsMethod() throws IOException {
        String train = "train: {global_batch: 1, optimizer: {lr: 3.0e-3}}\n";

        assertThat(pageWithRecipe(train)).contains("Warning", "3.0e-03 is far above the usual range of GRPO");
        assertThat(pageWithRecipe(train + "lora: {rank: 4}\n")).doesNotContain("Warning");
        assertThat(pageWithRecipe("train: [")).doesNotContain("Warning");

        language = Language.ZH;
        assertThat(pageWithRecipe(train)).contains("学习率 3.0e-03 远高于").doesNotContain("far above");
    }
}
