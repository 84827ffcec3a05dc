package org.steelworks.data.feed;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.aeron.PeerId;
import org.steelworks.data.feed.FeedMember.EnqueueResult;
import org.steelworks.data.feed.FeedMember.LeafRequest;

class FeedMemberTest {
    private final FeedMember member = new FeedMember(new PeerId("a/w0#1"), 3);

    @Test
    void shouldServeTheEarliestStepFirst() {
        member.request(new LeafRequest(3, 0));
        member.request(new LeafRequest(2, 5));
        member.request(new LeafRequest(2, 4));
        assertThat(member.next()).isEqualTo(new LeafRequest(2, 4));
        member.markInFlight(new LeafRequest(2, 4));
        assertThat(member.next()).isEqualTo(new LeafRequest(2, 5));
        member.requeue(new LeafRequest(2, 4));
        assertThat(member.next()).isEqualTo(new LeafRequest(2, 4));
    }

    @Test
    void shouldIgnoreRepeatedRequestsUntilTheLeafIsSent() {
        assertThat(member.request(new LeafRequest(1, 0))).isEqualTo(EnqueueResult.QUEUED);
        assertThat(member.request(new LeafRequest(1, 0))).isEqualTo(EnqueueResult.DUPLICATE);
        member.markInFlight(new LeafRequest(1, 0));
        assertThat(member.request(new LeafRequest(1, 0))).isEqualTo(EnqueueResult.DUPLICATE);
        assertThat(member.waiting()).isZero();
        member.markDone(new LeafRequest(1, 0));
        assertThat(member.request(new LeafRequest(1, 0))).isEqualTo(EnqueueResult.QUEUED);
    }

    @Test
    void shouldKeepTheEarliestStepsWhenFull() {
        for (int step = 9; step >= 6; step--) {
            assertThat(member.request(new LeafRequest(step, 0)))
                    .isEqualTo(step == 6 ? EnqueueResult.QUEUE_FULL : EnqueueResult.QUEUED);
        }
        assertThat(member.request(new LeafRequest(20, 0))).isEqualTo(EnqueueResult.QUEUE_FULL);
        assertThat(member.waiting()).isEqualTo(3);
        for (int step = 6; step <= 8; step++) {
            assertThat(member.next()).isEqualTo(new LeafRequest(step, 0));
            member.markInFlight(member.next());
        }
        assertThat(member.next()).isNull();
    }

    @Test
    void shouldRespectItsBufferQuotaAndBackPressure() {
        assertThat(member.hasCapacity(4, 5)).isTrue();
        assertThat(member.hasCapacity(5, 5)).isFalse();
        member.onBackPressure(2);
        assertThat(member.hasCapacity(2, 5)).isFalse();
        assertThat(member.hasCapacity(1, 5)).isTrue();
        member.onBackPressure(0);
        assertThat(member.hasCapacity(0, 5)).isTrue();
    }
}
