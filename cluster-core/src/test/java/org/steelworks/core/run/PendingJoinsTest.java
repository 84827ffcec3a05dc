package org.steelworks.core.run;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;

class PendingJoinsTest {
    private static final long HALF_SECOND = 500_000_000;

    private final PendingJoins joins = new PendingJoins();

    private static Member worker(int slot) {
        return new Member(new WorkerId("gpu-1", slot), 1);
    }

    @Test
    void shouldAdmitTheWorkersOfAMachineTogetherAndAnnounceEachOnce() {
        joins.add(worker(0), 0);
        assertThat(joins.takeUnannounced()).containsExactly(worker(0));
        joins.add(worker(1), HALF_SECOND);
        joins.add(worker(0), 2 * HALF_SECOND);

        assertThat(joins.takeUnannounced()).containsExactly(worker(1));
        assertThat(joins.takeDue(true, 2 * HALF_SECOND)).isEmpty();
        assertThat(joins.takeDue(true, 3 * HALF_SECOND)).containsExactly(worker(0), worker(1));
        assertThat(joins.isEmpty()).isTrue();
    }

    @Test
    void shouldNotLetNewArrivalsDelayTheFirstForEver() {
        for (int slot = 0; slot <= 10; slot++) {
            joins.add(worker(slot), slot * HALF_SECOND);
            assertThat(joins.takeDue(true, slot * HALF_SECOND)).hasSize(slot < 10 ? 0 : 11);
        }
    }

    @Test
    void shouldAdmitAtOnceIfTheRunHasStopped() {
        joins.add(worker(0), 0);

        assertThat(joins.takeDue(false, 0)).containsExactly(worker(0));
    }
}
