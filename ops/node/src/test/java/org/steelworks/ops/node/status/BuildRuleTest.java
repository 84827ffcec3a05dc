package org.steelworks.ops.node.status;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.platform.machine.NodeFigures;
import org.steelworks.ops.platform.machine.Processors;

class BuildRuleTest {
    private static final List<ClusterView.Member> MEMBERS =
            List.of(member("gpu-2", "gpu"), member("node-1", "control"), member("gpu-3", "gpu"));

    private static ClusterView.Member member(String name, String role) {
        return new ClusterView.Member("pekko://steel@" + name + ":1", name, List.of(role), "up", true);
    }

    private static NodeFigures runs(String node, String build) {
        return new NodeFigures(
                node,
                1,
                1,
                2,
                null,
                1,
                1,
                List.of(),
                List.of(),
                new Processors(false, 0, 0, 0),
                "1",
                build,
                "0123456789ab",
                1);
    }

    @Test
    void shouldReportNodesWhoseBuildDiffersFromTheControlNode() {
        assertThat(BuildRule.mismatchedNodes(
                        MEMBERS, List.of(runs("gpu-2", "b"), runs("gpu-3", "a"), runs("node-1", "a"))))
                .containsExactly("gpu-2");
        assertThat(BuildRule.mismatchedNodes(MEMBERS, List.of(runs("gpu-2", null), runs("node-1", "a"))))
                .as("a node too old to report its build counts as a mismatch")
                .containsExactly("gpu-2");
    }

    @Test
    void shouldFindNoMismatchBeforeTheControlNodeReports() {
        assertThat(BuildRule.mismatchedNodes(MEMBERS, List.of(runs("gpu-2", "b"), runs("gpu-3", "a"))))
                .isEmpty();
    }
}
