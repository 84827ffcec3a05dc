package org.steelworks.core.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.node.ClusterBootstrapRule.Decision.BOOTSTRAP;
import static org.steelworks.core.node.ClusterBootstrapRule.Decision.RESTART;
import static org.steelworks.core.node.ClusterBootstrapRule.Decision.WAIT;
import static org.steelworks.core.node.ClusterBootstrapRule.decide;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.testkit.Faults;

@Faults({29, 35})
class ClusterBootstrapRuleTest {
    @Test
    void shouldAbandonAMinorityClusterThatReachablePeersDoNotJoin() {
        assertThat(decide(0, 2, 1, List.of())).as("the others have not started").isEqualTo(WAIT);
        assertThat(decide(0, 2, 1, List.of(12L)))
                .as("the peer may still send a join request")
                .isEqualTo(WAIT);
        assertThat(decide(0, 2, 1, List.of(15L))).isEqualTo(RESTART);
        assertThat(decide(0, 2, 2, List.of(99L)))
                .as("a cluster with a quorum is kept")
                .isEqualTo(WAIT);
        assertThat(decide(1, 3, 2, List.of(15L)))
                .as("two of five control nodes are no quorum")
                .isEqualTo(RESTART);
    }

    @Test
    void shouldBootstrapInSeedOrderWhenAMajorityIsWaiting() {
        assertThat(decide(1, 2, 0, List.of(29L))).isEqualTo(WAIT);
        assertThat(decide(1, 2, 0, List.of(30L))).isEqualTo(BOOTSTRAP);
        assertThat(decide(2, 2, 0, List.of(30L)))
                .as("an earlier seed bootstraps first")
                .isEqualTo(WAIT);
        assertThat(decide(1, 2, 0, List.of())).as("no peer is reachable").isEqualTo(WAIT);
        assertThat(decide(1, 3, 0, List.of(99L)))
                .as("two of five control nodes are no quorum")
                .isEqualTo(WAIT);
        assertThat(decide(-1, 2, 0, List.of(99L))).as("the node is not a seed").isEqualTo(WAIT);
    }
}
