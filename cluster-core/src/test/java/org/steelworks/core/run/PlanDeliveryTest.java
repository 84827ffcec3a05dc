package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.run.PlanDelivery.Action;

class PlanDeliveryTest {
    private static final Member MEMBER = new Member(new WorkerId("n", 0), 1);
    private static final long MILLISECOND = 1_000_000;

    private final PlanDelivery delivery = new PlanDelivery();

    @Test
    void shouldResendAnUnacknowledgedPlanAtGrowingIntervals() {
        List<Long> sentMs = LongStream.iterate(0, ms -> ms < 16_000, ms -> ms + 100)
                .filter(ms -> delivery.next(MEMBER, 1, ms * MILLISECOND) == Action.PLAN)
                .boxed()
                .toList();

        assertThat(sentMs).containsExactly(0L, 500L, 1500L, 3500L, 7500L, 11_500L, 15_500L);
    }

    @Test
    void shouldOnlyRemindASlotThatHasThePlanOfThisGeneration() {
        delivery.next(MEMBER, 1, 0);
        delivery.onReceived(MEMBER, 1);
        assertThat(delivery.next(MEMBER, 1, 0)).isEqualTo(Action.REMINDER);

        assertThat(delivery.next(MEMBER, 2, 0)).isEqualTo(Action.PLAN);
        delivery.onReceived(MEMBER, 1);
        assertThat(delivery.next(MEMBER, 2, 600 * MILLISECOND)).isEqualTo(Action.PLAN);
    }

    @Test
    void shouldSendThePlanAgainToASlotThatHasLostIt() {
        delivery.next(MEMBER, 1, 0);
        delivery.onReceived(MEMBER, 1);
        delivery.onReceived(MEMBER, 0);

        assertThat(delivery.next(MEMBER, 1, 600 * MILLISECOND)).isEqualTo(Action.PLAN);
    }
}
