package org.steelworks.ops.node.dashboard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.node.status.SampleCluster.WRONG;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.dashboard.cluster.AlertCard;
import org.steelworks.ops.node.dashboard.experiment.ChartPanels;
import org.steelworks.ops.node.dashboard.experiment.ForkCache;
import org.steelworks.ops.node.dashboard.experiment.GroupPage;
import org.steelworks.ops.node.dashboard.job.RunPage;
import org.steelworks.ops.node.dashboard.overview.JobListSection;
import org.steelworks.ops.node.dashboard.overview.OverviewPage;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.http.RunCurves;
import org.steelworks.ops.node.http.ShownRecipe;
import org.steelworks.ops.node.status.SampleCluster;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.run.files.Completions;

class TrustPagesTest {
    private static final Trust SPOILED = SampleCluster.spoiledBy(WRONG);
    private static final String ALL_CLEAR = "Nothing needs attention";

    private final SampleCluster cluster = new SampleCluster();

    private String overview() {
        return OverviewPage.render(Language.EN, cluster.snapshot(), SampleRequests.ADMIN);
    }

    private static String section(String page, String id) {
        int start = page.indexOf("<section id=\"" + id + "\"");
        return page.substring(start, page.indexOf("</section>", start));
    }

    private List<String> cards() {
        return AlertCard.of(cluster.snapshot()).stream()
                .map(card -> card.alert().kind().key()
                        + card.jobs().stream().map(JobView::id).toList())
                .toList();
    }

    private String runPage(JobView job) {
        return runPage(job, Language.EN);
    }

    private String runPage(JobView job, Language language) {
        return RunPage.render(
                language,
                job,
                cluster.snapshot(),
                ChartPanels.Run.of(job, new RunCurves()),
                List.of(),
                List.of(),
                ShownRecipe.of(Map.of()),
                SampleRequests.ADMIN,
                Completions.NONE,
                Optional.empty(),
                new ForkCache().tree(job, cluster.snapshot()));
    }

    @Test
    void shouldShowOneCardForEachCauseWithHardwareFirst() {
        cluster.job("diverged-1", JobState.FAILED, Trust.UNKNOWN, Reason.plain("not finite"), "sweep", 1);
        cluster.job("diverged-2", JobState.FAILED, Trust.UNKNOWN, Reason.plain("not finite"), "sweep", 1);
        cluster.job("clean", JobState.SUCCEEDED, Trust.UNKNOWN);
        cluster.job("pair", JobState.SUCCEEDED, SPOILED);
        cluster.job("long", JobState.RUNNING, SPOILED);
        cluster.dispute("pair", WRONG, "node-1/w2");
        cluster.find(WRONG, false);
        assertThat(cards()).containsExactly("worker_faulty[pair, long]", "job_failed[diverged-1, diverged-2]");

        cluster.find(WRONG, true);
        assertThat(cards()).containsExactly("worker_excluded[pair, long]", "job_failed[diverged-1, diverged-2]");
        assertThat(section(overview(), "attention"))
                .contains("/jobs/pair/resume", "2 jobs of group sweep have failed")
                .doesNotContain("/jobs/long/resume", "/ui/runs/clean", "can be blamed");

        cluster.readmit(WRONG);
        cluster.delete("diverged-2");
        assertThat(cards()).containsExactly("results_doubtful[pair]", "job_failed[]");
        assertThat(overview()).contains("Device node-1/w1 computed wrong results", "Job diverged-1 has failed");
    }

    @Test
    void shouldKeepTheCardOfADeviceThatTouchedThousandsOfJobsShort() {
        cluster.find(WRONG, true).job("clean", JobState.SUCCEEDED, Trust.UNKNOWN);
        IntStream.range(0, 2_000).forEach(i -> cluster.job("j" + i, JobState.SUCCEEDED, SPOILED));
        assertThat(section(overview(), "attention"))
                .contains("2\u202f000 in all", "/?state=doubtful")
                .hasSizeLessThan(8_000);
        assertThat(JobListSection.of(cluster.snapshot(), new JobListSection.Options("doubtful", "", "", 1))
                        .totalRows())
                .isEqualTo(2_000);
    }

    @Test
    void shouldOfferTheSafeStepFirstAndDropADoubtThatWasLifted() {
        cluster.find(WRONG, true).worker(WRONG, WorkerView.State.EXCLUDED);
        cluster.job(SampleCluster.FINDER, JobState.SUCCEEDED, SPOILED);
        assertThat(section(overview(), "attention"))
                .contains("the steps after 20 may be wrong")
                .containsPattern("class=\"main\"[^>]*>Compute again")
                .containsPattern("class=\"minor\"[^>]*>Readmit");

        cluster.job(SampleCluster.FINDER, JobState.SUCCEEDED, Trust.UNKNOWN);
        assertThat(overview())
                .contains("computed wrong results in the audit of step 60")
                .doesNotContain("may be wrong");
    }

    @Test
    void shouldWithholdTheAllClearWhileSomethingWaitsOrIsExcluded() {
        cluster.worker(WRONG, WorkerView.State.RUNNING).job("a", JobState.QUEUED, Trust.UNKNOWN);
        assertThat(overview()).contains(ALL_CLEAR);
        cluster.worker(WRONG, WorkerView.State.IDLE);
        assertThat(overview()).contains("Queued while workers are idle: a.").doesNotContain(ALL_CLEAR);
        cluster.job("a", JobState.RUNNING, Trust.UNKNOWN, ReasonCode.FEED_AWAITS_NODES.of(), null, 1);
        assertThat(overview()).contains("Jobs that wait: a.").doesNotContain(ALL_CLEAR);
        cluster.job("a", JobState.RUNNING, SPOILED);
        assertThat(overview()).doesNotContain(ALL_CLEAR);
        cluster.delete("a");
        cluster.drain(WRONG);
        assertThat(overview()).contains("Excluded workers: node-1/w1.").doesNotContain(ALL_CLEAR);
    }

    @Test
    void shouldNotShowAStalledJobAsRunning() {
        cluster.job("a", JobState.RUNNING, Trust.UNKNOWN);
        assertThat(section(overview(), "jobs")).contains("badge good");
        String later =
                OverviewPage.render(Language.EN, cluster.snapshotAfter(Duration.ofHours(1)), SampleRequests.ADMIN);
        assertThat(section(later, "jobs")).contains("Stalled").doesNotContain("badge good");
    }

    @ParameterizedTest
    @EnumSource
    void shouldNeverShowADoubtfulJobAsGreen(JobState state) {
        JobView job = cluster.job("a", state, SPOILED);
        for (String part : List.of(section(overview(), "jobs"), section(runPage(job), "head"))) {
            assertThat(part)
                    .contains("Doubtful")
                    .containsOnlyOnce("has found it faulty")
                    .doesNotContain("badge good");
            assertThat(part.contains("/jobs/a/resume")).isEqualTo(state.ended());
        }
    }

    @Test
    void shouldShowADoubtfulStartWithoutOfferingAResumeAndKeepUncheckedQuiet() {
        assertThat(runPage(cluster.job("fork", JobState.SUCCEEDED, SampleCluster.inheritedFrom(WRONG))))
                .contains("starts from step 40 of /runs/parent, which is doubtful", "fork or continue it again")
                .doesNotContain("/resume");
        assertThat(section(runPage(cluster.job("alone", JobState.SUCCEEDED, Trust.UNKNOWN)), "head"))
                .contains("badge good", "unchecked")
                .doesNotContain("class=\"reason", "/resume");
    }

    @Test
    void shouldRankFailedAndDoubtfulRunsLastAndKeepThemOutOfTheMeans() {
        List<JobView> jobs = List.of(
                cluster.job("failed", JobState.FAILED, Trust.UNKNOWN, Reason.NONE, "sweep", 1),
                cluster.job("spoiled", JobState.SUCCEEDED, SPOILED, Reason.NONE, "sweep", 2),
                cluster.job("worse", JobState.SUCCEEDED, Trust.UNKNOWN, Reason.NONE, "sweep", 5),
                cluster.job("best", JobState.SUCCEEDED, Trust.UNKNOWN, Reason.NONE, "sweep", 3));
        List<Map<String, String>> recipes = Stream.of("1", "2", "3", "4")
                .map(seed -> Map.of("train.seed", seed))
                .toList();
        String page = GroupPage.render(Language.EN, jobs, recipes, new RunCurves(), SampleRequests.ADMIN);
        assertThat(section(page, "group"))
                .containsSubsequence("/runs/best", "/runs/worse", "/runs/failed", "/runs/spoiled", "Doubtful");
        assertThat(section(page, "means")).contains(">4.0000<");
    }

    private static Trust unchecked(Reason reason) {
        return new Trust(Trust.State.UNCHECKED, reason, 0, false, List.of(WRONG));
    }

    @ParameterizedTest
    @EnumSource
    void shouldNameTheRevokedStepsTheirCardAndTheCommands(Language language) {
        Reason revoked = ReasonCode.TRUST_REVOKED.of(11, 20, WRONG, "finder");
        Trust start = unchecked(ReasonCode.TRUST_START_REVOKED.of(20, "/runs/a", revoked));
        String steps = language == Language.EN ? WRONG + " took part in steps 11 to 20" : WRONG + " 参与了第 11 至 20 步";

        assertThat(section(runPage(cluster.job("a", JobState.SUCCEEDED, unchecked(revoked)), language), "head"))
                .contains(steps, ">steel ledger verify a --from 11", ">steel resume a<");
        assertThat(section(runPage(cluster.job("b", JobState.STOPPED, unchecked(revoked)), language), "head"))
                .contains(steps, ">steel fork b --at 10<");
        assertThat(section(runPage(cluster.job("c", JobState.SUCCEEDED, start), language), "head"))
                .contains(steps, "/runs/a", ">steel ledger verify c<")
                .doesNotContain("steel resume");
    }
}
