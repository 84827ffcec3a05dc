package org.steelworks.ops.node.dashboard.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.alert.Acknowledgement;
import org.steelworks.core.html.Html;
import org.steelworks.core.node.ClusterView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.dashboard.overview.OverviewPage;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.SampleCluster;
import org.steelworks.ops.node.status.WorkerView;

class AlertSectionTest {
    private static ClusterSnapshot cluster(Alert... alerts) {
        return new ClusterSnapshot(
                9,
                0,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                List.of(alerts),
                List.of());
    }

    @ParameterizedTest
    @EnumSource
    void shouldShowAlertsAtTheTopOfThePage(Alert.Kind kind) {
        Alert alert = new Alert(kind, "x", 5, List.of("a<b", "c", "d", "e"), ReasonCode.KILLED_ON_REQUEST.of());

        for (Language language : Language.values()) {
            String page = OverviewPage.render(language, cluster(alert), PageRequest.EMPTY);

            String sentence =
                    new Html().text(language.alertMessages().description(alert)).toString();
            assertThat(page.indexOf(sentence, page.indexOf("<main")))
                    .isPositive()
                    .isLessThan(page.indexOf("class=\"tiles\""));
            assertThat(page).contains("data-kind=\"" + kind.key()).doesNotContain("a<b");
            assertThat(page).contains(language == Language.ZH ? "已按要求终止" : "killed on request");
        }
    }

    @Test
    void shouldShowTheAllClearAboveAnAcknowledgedEventButNotAboveAnAcknowledgedCondition() {
        Acknowledgement seen = new Acknowledgement("id", "<ada>", 7);
        Alert failed = new Alert(Alert.Kind.JOB_FAILED, "x", 5, List.of("a", "b"), Reason.NONE).with(seen);
        Alert lost = new Alert(Alert.Kind.NODE_LOST, "x", 5, List.of("a"), Reason.NONE).with(seen);

        assertThat(OverviewPage.render(Language.EN, cluster(failed), PageRequest.EMPTY))
                .contains("Nothing needs attention", "Acknowledged by &lt;ada&gt;")
                .doesNotContain("data-kind=", "/api/v1/alerts");
        assertThat(OverviewPage.render(Language.EN, cluster(failed, lost), PageRequest.EMPTY))
                .contains("an acknowledged problem remains", "Acknowledged alerts: 2")
                .doesNotContain("Nothing needs attention");
    }

    @Test
    void shouldNotShowTheAllClearAboveARedCounter() {
        ClusterView.Member frozen =
                new ClusterView.Member("pekko://steel@127.0.0.1:1", "node-2", List.of("gpu"), "up", false);
        ClusterSnapshot snapshot = new ClusterSnapshot(
                9,
                0,
                List.of(frozen),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of());

        assertThat(ClusterPage.render(Language.EN, snapshot, PageRequest.EMPTY))
                .contains("Nodes with a problem right now: node-2.")
                .doesNotContain("Nothing needs attention");
    }

    @ParameterizedTest
    @EnumSource
    void shouldNotShowTheAllClearAboveTheRedCounterOfAWorker(WorkerView.State state) {
        SampleCluster cluster = new SampleCluster().worker(SampleCluster.WRONG, state);
        if (state == WorkerView.State.EXCLUDED) {
            cluster.drain(SampleCluster.WRONG);
        }

        String page = ClusterPage.render(Language.EN, cluster.snapshot(), PageRequest.EMPTY);

        assertThat(page.contains("Nothing needs attention")).isNotEqualTo(page.contains("1 to check"));
    }

    @Test
    void shouldShowTheAllClearWithoutAlerts() {
        assertThat(OverviewPage.render(Language.EN, cluster(), PageRequest.EMPTY))
                .contains("Nothing needs attention")
                .doesNotContain("data-kind=");
    }
}
