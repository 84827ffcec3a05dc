package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.run.machine.CoordinatorFixture.SECOND;
import static org.steelworks.core.run.machine.RecoveryFixture.A;
import static org.steelworks.core.run.machine.RecoveryFixture.B;
import static org.steelworks.core.run.machine.RecoveryFixture.C;
import static org.steelworks.core.run.machine.RecoveryFixture.restarted;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;

class MissingHoldersTest {
    private static final Member NEIGHBOUR_OF_A = new Member(new WorkerId("a", 1), 1);

    private final MissingHolders missing = new MissingHolders();

    @Test
    void shouldWaitTwoMinutesAfterTheLatestLoss() {
        missing.add(B);
        missing.addWaitTime(100 * SECOND, List.of(C));
        missing.add(A);

        missing.addWaitTime(120 * SECOND - 1, List.of(C));
        assertThat(missing.workers()).containsExactly(A.worker(), B.worker());
        missing.addWaitTime(1, List.of(C));
        assertThat(missing.isEmpty()).isTrue();
    }

    @Test
    void shouldWaitFiveSecondsOnceAnotherWorkerOfTheNodeIsBack() {
        missing.add(A);
        missing.add(B);
        missing.addWaitTime(60 * SECOND, List.of(C));

        missing.addWaitTime(3 * SECOND, List.of(NEIGHBOUR_OF_A));
        missing.addWaitTime(10 * SECOND, List.of(C));
        missing.addWaitTime(2 * SECOND - 1, List.of(NEIGHBOUR_OF_A));
        assertThat(missing.workers()).containsExactly(A.worker(), B.worker());
        missing.addWaitTime(1, List.of(NEIGHBOUR_OF_A));
        assertThat(missing.workers()).containsExactly(B.worker());
    }

    @Test
    void shouldStopWaitingForAProcessWhenItOrALaterOneAppears() {
        missing.add(restarted(A));
        missing.add(B);

        assertThat(missing.resolve(A)).as("an earlier process").isFalse();
        assertThat(missing.resolve(C)).as("another worker").isFalse();
        assertThat(missing.resolve(restarted(B))).isTrue();
        assertThat(missing.workers()).containsExactly(A.worker());
        assertThat(missing.resolve(restarted(A))).isTrue();
        assertThat(missing.isEmpty()).isTrue();
    }

    @Test
    void shouldStopWaitingForAllProcessesOfOneWorker() {
        List.of(A, restarted(A), NEIGHBOUR_OF_A).forEach(missing::add);

        missing.resolve(A.worker());

        assertThat(missing.workers()).containsExactly(NEIGHBOUR_OF_A.worker());
        assertThat(missing.isEmpty()).isFalse();
    }
}
