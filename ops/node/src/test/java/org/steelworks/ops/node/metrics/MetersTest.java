package org.steelworks.ops.node.metrics;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import java.lang.module.ModuleDescriptor.Version;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.run.curves.SampleSteps;

class MetersTest {
    private static final ClusterSnapshot EMPTY = new ClusterSnapshot(
            0, 0, List.of(), List.of(), List.of(), List.of(), List.of(), List.of(), Map.of(), List.of(), List.of());

    @Test
    void shouldCountTheBranchesOfTheTreeByCondition() {
        ActorView stuck =
                new ActorView("/user/a", "feed", "n1", ActorView.State.BUSY, 0, 0, 1, null, 0, 0, 0, "j", 60_000);
        ClusterSnapshot snapshot = new ClusterSnapshot(
                2,
                1,
                List.of(),
                List.of(),
                List.of(),
                List.of(stuck),
                List.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of());

        assertThat(new Meters().scrape(snapshot))
                .contains(
                        "steel_actors{condition=\"stuck\",job=\"j\",node=\"n1\",role=\"feed\"} 1.0",
                        "steel_database_accepting 0.0");
    }

    @Test
    void shouldExportTheExpectedMetricNamesAndValues() {
        Meters meters = new Meters();
        meters.onStep("pretrain-0001", SampleSteps.of(7, Map.of("data_wait", 0.125)));
        meters.recordRecovery(0.75);
        meters.recordCheckpoint(1.5);
        meters.staleFrames(4);
        meters.deadLetter();
        meters.documents("text_length_filter", "dropped", 9);
        ClusterSnapshot snapshot = new ClusterSnapshot(
                0,
                0,
                List.of(
                        new ClusterView.Member("a", "n1", List.of("control"), "up", true),
                        new ClusterView.Member("b", "n2", List.of("gpu"), "up", false)),
                List.of(new WorkerView(
                        "n1/w0", "n1", 1, "cpu:0", null, WorkerView.State.LOST, 0, 0, 0, null, 0, 0, null)),
                List.of(new JobView(
                        new JobId("pretrain-0001"),
                        "x",
                        "pretrain",
                        JobState.RUNNING,
                        Reason.plain(""),
                        0,
                        7,
                        9,
                        2.5,
                        1.0,
                        3,
                        2,
                        "/d",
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
                        null)),
                List.of(
                        new ActorView(
                                "/user/a",
                                "feeder",
                                "n1",
                                ActorView.State.RUNNING,
                                5,
                                1,
                                2000,
                                "java.io.IOException: x",
                                0,
                                0,
                                0,
                                null,
                                0),
                        new ActorView(
                                "/user/b",
                                "feeder",
                                "n1",
                                ActorView.State.RUNNING,
                                6,
                                2,
                                1000,
                                null,
                                0,
                                0,
                                0,
                                null,
                                0)),
                List.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of());

        assertThat(meters.scrape(snapshot))
                .contains("steel_train_data_wait_seconds_total{job=\"pretrain-0001\"} 0.125")
                .contains("steel_train_tokens_total{job=\"pretrain-0001\"} 4096.0")
                .contains("steel_train_step_seconds_sum{job=\"pretrain-0001\"} 0.5")
                .contains("steel_train_loss{job=\"pretrain-0001\"} 2.5")
                .contains("steel_train_mfu_ratio{job=\"pretrain-0001\"} 0.25")
                .contains("steel_recovery_seconds_sum 0.75")
                .contains("steel_checkpoint_seconds_sum 1.5")
                .contains("steel_stale_frames_total 4.0")
                .contains("steel_dead_letters_total 1.0")
                .contains("steel_data_documents_total{op=\"text_length_filter\",result=\"dropped\"} 9.0")
                .contains("steel_cluster_members{status=\"up\"} 2.0")
                .contains("steel_cluster_unreachable 1.0")
                .contains("steel_generation{job=\"pretrain-0001\"} 3.0")
                .contains("steel_job_state{state=\"running\"} 1.0")
                .contains("steel_workers{node=\"n1\",state=\"lost\"} 1.0")
                .contains("steel_actor_mailbox_messages{node=\"n1\",role=\"feeder\"} 11.0")
                .contains("steel_actor_restarts_total{cause=\"IOException\",role=\"feeder\"} 1.0")
                .contains("steel_actor_restarts_total{cause=\"unknown\",role=\"feeder\"} 2.0")
                .contains("steel_actor_last_progress_timestamp_seconds{node=\"n1\",role=\"feeder\"} 2.0");
    }

    @Test
    void shouldExportEveryValueAndKeepTheLastValidation() {
        Meters meters = new Meters();
        meters.onStep(
                "a", SampleSteps.of(1, Map.of("reward", 0.25, "validation_reward_before", 0.125, "data_wait", 3.0)));
        meters.onStep("a", SampleSteps.of(2, Map.of("reward", 0.5)));

        assertThat(meters.scrape(EMPTY))
                .contains("steel_train_metric{job=\"a\",name=\"reward\"} 0.5")
                .contains("steel_train_metric{job=\"a\",name=\"validation_reward\"} 0.125")
                .doesNotContain("name=\"data_wait\"");
    }

    @Test
    void shouldRemoveTheMetricsOfEndedRuns() {
        Meters meters = new Meters();
        meters.onStep("pretrain-0001", SampleSteps.of(7, Map.of()));
        assertThat(meters.scrape(EMPTY)).contains("pretrain-0001");

        meters.onEnded("pretrain-0001");

        assertThat(meters.scrape(EMPTY)).doesNotContain("pretrain-0001");
    }

    /** Earlier versions are affected by CVE-2026-59296. */
    @Test
    void shouldUseAFixedMicrometer() {
        assertThat(Version.parse(MeterRegistry.class.getPackage().getImplementationVersion()))
                .isGreaterThanOrEqualTo(Version.parse("1.16.7"));
    }
}
