package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.steelworks.ops.node.status.SampleCluster.WRONG;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobState;
import org.steelworks.ops.node.status.Alert.Kind;

class DeviceAlertsTest {
    private final SampleCluster cluster = new SampleCluster();

    private List<Kind> kinds() {
        return cluster.snapshot().alerts().stream().map(Alert::kind).toList();
    }

    /** Returns the description and the advice. */
    private String text(Kind kind) {
        Alert alert = cluster.snapshot().alerts().stream()
                .filter(each -> each.kind() == kind)
                .findFirst()
                .orElseThrow();
        return AlertMessages.ENGLISH.description(alert) + ". " + AlertMessages.ENGLISH.advice(alert);
    }

    @Test
    void shouldNameAnExcludedGpuWhoseMachineIsGoneUntilItIsReadmitted() {
        cluster.find("GPU-7", true);
        assertThat(cluster.snapshotAfter(Duration.ofDays(40)).alerts())
                .extracting(Alert::kind, Alert::subject)
                .containsExactly(tuple(Kind.WORKER_EXCLUDED, WRONG));
        assertThat(text(Kind.WORKER_EXCLUDED))
                .contains("node-1/w1 (GPU-7)", "not in the cluster", "steel drain node-1/w1 --undo");
        cluster.readmit(WRONG);
        assertThat(kinds()).isEmpty();
    }

    @Test
    void shouldKeepAnExplainedDisputeUntilItsDeviceIsDrained() {
        cluster.find(WRONG, false).worker(WRONG, WorkerView.State.IDLE);
        cluster.dispute("pair", WRONG, "node-1/w2");
        cluster.job("pair", JobState.SUCCEEDED, SampleCluster.spoiledBy(WRONG));
        assertThat(kinds()).containsExactly(Kind.WORKER_FAULTY, Kind.AUDIT_DISPUTED, Kind.RESULTS_DOUBTFUL);
        assertThat(text(Kind.AUDIT_DISPUTED)).contains("steel drain node-1/w1").doesNotContain("blamed");
        cluster.drain(WRONG);
        assertThat(kinds()).containsExactly(Kind.RESULTS_DOUBTFUL);
    }

    @Test
    void shouldFitTheAdviceOnADisputeToItsJobUntilTheJobIsRepaired() {
        Trust disputed = cluster.dispute("pair", WRONG, "node-1/w2");
        cluster.job("pair", JobState.RUNNING, disputed);
        assertThat(text(Kind.AUDIT_DISPUTED)).contains("steel scale pair 3");
        cluster.job("pair", JobState.SUCCEEDED, disputed);
        assertThat(text(Kind.AUDIT_DISPUTED)).contains("steel resume pair").doesNotContain("steel scale");
        assertThat(cluster.snapshotAfter(Duration.ofDays(40)).alerts()).hasSize(2);
        cluster.job("pair", JobState.SUCCEEDED, Trust.UNKNOWN);
        assertThat(kinds()).isEmpty();
    }

    @Test
    void shouldReportADifferingReplayForADayOrUntilItsJobFindsTheDevice() {
        cluster.dispute(SampleCluster.FINDER);
        assertThat(text(Kind.AUDIT_DISPUTED)).contains("has discarded these steps");
        assertThat(cluster.snapshotAfter(Duration.ofDays(1)).alerts()).isEmpty();
        cluster.find(WRONG, true);
        assertThat(kinds()).containsExactly(Kind.WORKER_EXCLUDED);
    }

    @Test
    void shouldRaiseOneAlertForAllDoubtfulJobsUntilEachIsResumedOrDeleted() {
        cluster.find(WRONG, true).readmit(WRONG);
        IntStream.range(0, 2_000)
                .forEach(i -> cluster.job("j" + i, JobState.SUCCEEDED, SampleCluster.spoiledBy(WRONG)));
        cluster.job("fork", JobState.SUCCEEDED, SampleCluster.inheritedFrom(WRONG));
        assertThat(kinds()).containsExactly(Kind.RESULTS_DOUBTFUL);
        assertThat(text(Kind.RESULTS_DOUBTFUL))
                .contains("2001 in all", "j0, j1", "steel resume")
                .hasSizeLessThan(300);

        IntStream.range(0, 2_000).forEach(i -> cluster.job("j" + i, JobState.QUEUED, SampleCluster.spoiledBy(WRONG)));
        assertThat(text(Kind.RESULTS_DOUBTFUL)).contains("(1 in all): fork").doesNotContain("steel resume");
        cluster.delete("fork");
        assertThat(kinds()).isEmpty();
    }
}
