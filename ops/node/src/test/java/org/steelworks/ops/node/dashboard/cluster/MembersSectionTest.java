package org.steelworks.ops.node.dashboard.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.admin.join.EphemeralMachine;
import org.steelworks.ops.node.dashboard.page.Language;
import org.steelworks.ops.node.dashboard.page.NeedsAttention;
import org.steelworks.ops.node.dashboard.page.PageRequest;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.ControlPlane;

class MembersSectionTest {
    private static final List<String> GPU = List.of("gpu");

    @Test
    void shouldMarkEphemeralMachinesAndListThoseThatAreAway() {
        ClusterSnapshot cluster = new ClusterSnapshot(
                9,
                0,
                List.of(
                        new ClusterView.Member("pekko://steel@a:1", "pod-a", GPU, "up", true),
                        new ClusterView.Member("pekko://steel@c:1", "gpu-2", GPU, "up", true)),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                Map.of(),
                List.of(),
                List.of(),
                List.of(
                        new EphemeralMachine("pod-a", 1, "id", GPU, 600),
                        new EphemeralMachine("pod-b", 2, "id", GPU, 600)),
                ControlPlane.UNKNOWN,
                Map.of());

        List<String> rows = List.of(ClusterPage.render(Language.EN, cluster, PageRequest.EMPTY)
                .split("id=\"members\"")[1]
                .split("<tr"));

        assertThat(rows)
                .filteredOn(row -> row.contains("pod-a"))
                .singleElement()
                .asString()
                .contains("Up", "Ephemeral");
        assertThat(rows)
                .filteredOn(row -> row.contains("pod-b"))
                .singleElement()
                .asString()
                .contains("Away", "Ephemeral");
        assertThat(rows)
                .filteredOn(row -> row.contains("gpu-2"))
                .singleElement()
                .asString()
                .doesNotContain("Ephemeral");
        assertThat(MembersSection.withMissing(cluster)).noneMatch(NeedsAttention::member);
    }
}
