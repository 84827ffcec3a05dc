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
        assertThat(decide(0, 2, 1, List.of(12L))).as("it is about to ask").isEqualTo(WAIT);
        assertThat(decide(0, 2, 1, List.of(15L))).isEqualTo(RESTART);
        assertThat(decide(0, 2, 2, List.of(99L))).as("a majority stays").isEqualTo(WAIT);
        assertThat(decide(1, 3, 2, List.of(15L))).as("two of five").isEqualTo(RESTART);
    }

    @Test
    void shouldTakeTurnsFoundingWhenAMajorityIsWaiting() {
        assertThat(decide(1, 2, 0, List.of(29L))).isEqualTo(WAIT);
        assertThat(decide(1, 2, 0, List.of(30L))).isEqualTo(BOOTSTRAP);
        assertThat(decide(2, 2, 0, List.of(30L))).as("the second one's turn").isEqualTo(WAIT);
        assertThat(decide(1, 2, 0, List.of())).as("cut off").isEqualTo(WAIT);
        assertThat(decide(1, 3, 0, List.of(99L))).as("two of five").isEqualTo(WAIT);
        assertThat(decide(-1, 2, 0, List.of(99L))).as("nobody would ask it").isEqualTo(WAIT);
    }
}
