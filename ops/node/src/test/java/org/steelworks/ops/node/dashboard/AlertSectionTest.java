package org.steelworks.ops.node.dashboard;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.html.Html;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.node.status.Alert;
import org.steelworks.ops.node.status.ClusterSnapshot;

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
    void shouldShowTheAllClearWithoutAlerts() {
        assertThat(OverviewPage.render(Language.EN, cluster(), PageRequest.EMPTY))
                .contains("Nothing needs attention")
                .doesNotContain("data-kind=");
    }
}
