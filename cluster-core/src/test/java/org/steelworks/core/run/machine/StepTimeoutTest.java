package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Expel;
import org.steelworks.core.run.machine.PortCall.Stop;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests the generation change that follows an overdue step. */
class StepTimeoutTest extends RecoveryFixture {
    /** Times out step 8, because A does not receive B's frames. */
    private void timeOutStep() {
        send(A, new StepNotice.Overdue(machine.generationNumber(), 8, List.of(1)));
        advanceTime(1, this::idle);
    }

    @Test
    void shouldTellAStopAfterATimeoutFromOtherStops() {
        trainTo(7, A, B);
        assertThat(machine.changes().isStoppingWithoutTimeout()).isFalse();
        timeOutStep();
        assertThat(machine.changes().isStoppingWithoutTimeout()).isFalse();
        answerStop(holding(7, 1, 0), A, B);
        journalPlan();

        interrupt();
        assertThat(machine.changes().isStoppingWithoutTimeout()).isTrue();

        answerStop(holding(7, 1, 0), A, B);
        journalPlan();
        advanceTime(60, this::idle);
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
        assertThat(machine.changes().isStoppingWithoutTimeout()).isFalse();
    }

    @Test
    void shouldRetryABrokenLinkOnceAndThenExpelOneEnd() {
        trainTo(7, A, B);
        timeOutStep();
        answerStop(holding(7, 1, 0), A, B);
        enterPlannedGeneration();
        assertThat(causes(Type.GENERATION).get(0).details()).contains(ReasonCode.NOBODY_BLAMED.of());
        assertThat(advanceTime(2, this::idle))
                .as("seconds without a new complaint")
                .isEqualTo(2);

        timeOutStep();
        // A slow answer does not excuse a member.
        advanceTime(2, this::idle);
        answerStop(holding(7, 2, 0), A, B);

        assertThat(effects.all(Expel.class)).containsExactly(new Expel(B, ReasonCode.LINK_BROKEN.of(2, 1)));
        assertThat(plannedMembers()).containsExactly(A);
    }

    @Test
    void shouldBlameNobodyElseIfAWorkerDidNotAnswerAfterATimeout() {
        useSettings(recipe().workers(3));
        trainTo(7, A, B, C);
        timeOutStep();
        answerStop(holding(7, 1, 0), A, B, C);
        enterPlannedGeneration();
        timeOutStep();

        answerStop(holding(7, 2, 0), A, B);
        advanceTime(60, this::idle);

        assertThat(plannedMembers()).containsExactly(A, B);
    }

    @Test
    void shouldStopWithoutFurtherComplaintsOnceAllOthersMissOneMember() {
        useSettings(recipe().workers(3));
        trainTo(7, A, B, C);

        send(A, new StepNotice.Overdue(1, 8, List.of(1)));
        send(C, new StepNotice.Overdue(1, 8, List.of(1)));

        assertThat(effects.log)
                .endsWith(event(Type.STOPPING, 1, 6, ReasonCode.STEP_LATE.of(8)), new Stop(A, 1), new Stop(C, 1));
        assertThat(machine.changes().isStoppingWithoutTimeout()).isFalse();
    }
}
