package org.steelworks.ops.node.dashboard;

import org.junit.jupiter.api.Test;
import org.steelworks.ops.platform.health.ActorView;
import static org.assertj.core.api.Assertions.assertThat;

class NeedsAttentionTest {
    @Test
    void shouldNotFlagACoordinatorThatStoppedNormallyEvenAfterARestart() {
        assertThat(NeedsAttention.actor(coordinator(ActorView.State.STOPPED))).isFalse();
        assertThat(NeedsAttention.actor(coordinator(ActorView.State.FAILED))).isTrue();
        assertThat(NeedsAttention.actor(coordinator(ActorView.State.RESTARTING))).isTrue();
    }

    private static ActorView coordinator(ActorView.State state) {
        return new ActorView("/user/run", "run coordinator", "n", state, 0, 1, 1, "journal timed out", 0, 9, 1);
    }
}
