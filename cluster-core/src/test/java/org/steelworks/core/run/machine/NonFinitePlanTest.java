package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.protocol.StepNotice;

/** Tests how long plans inspect or skip a non-finite step. */
class NonFinitePlanTest extends RecoveryFixture {
    private void reportNonFinite(long step) {
        send(A, new StepNotice.NonFinite(machine.generationNumber(), step, new Digest128(1, 1), "loss", List.of(0, 1)));
    }

    /** Makes step 8 non-finite twice, so that the run decides to skip it. */
    private void decideToSkipStepEight() {
        useSettings(recipe().skipNonFinite());
        trainTo(7, A, B);
        reportNonFinite(8);
        answerStop(holding(7, 1, 0), A, B);
        enterPlannedGeneration();
        reportNonFinite(8);
    }

    @Test
    void shouldGiveANonFiniteStepToOtherWorkersAndInspectIt() {
        trainTo(7, A, B);
        reportNonFinite(8);

        answerStop(holding(7, 1, 0), A, B);
        assertThat(effects.journaledPlan.inspectStep()).isEqualTo(8);
        assertThat(effects.journaledPlan.generation().ranges())
                .containsExactly(new LeafRange(2, 4), new LeafRange(0, 2));

        enterPlannedGeneration();
        interrupt();
        answerStop(stopReportAt(8, 2, 7), A, B);
        assertThat(effects.journaledPlan.inspectStep()).isZero();
        assertThat(effects.journaledPlan.generation().ranges())
                .containsExactly(new LeafRange(0, 2), new LeafRange(2, 4));
    }

    @Test
    void shouldNotInspectAStepWhoseSamplesHaveChanged() {
        trainTo(7, A, B);
        reportNonFinite(8);
        machine.onDataChanged(nowNs);
        answerStop(holding(7, 1, 0), A, B);
        journalPlan();

        interrupt();
        answerStop(holding(7, 2, 0), A, B);

        assertThat(effects.journaledPlan.inspectStep()).isZero();
    }

    @Test
    void shouldStopInspectingAStepThatIsSkipped() {
        decideToSkipStepEight();

        answerStop(holding(7, 2, 0), A, B);

        assertThat(effects.journaledPlan.skipStep()).isEqualTo(8);
        assertThat(effects.journaledPlan.inspectStep()).isZero();
    }

    @ParameterizedTest
    @CsvSource({"7, -1", "8, 8"})
    void shouldSkipAStepOnlyIfADataChangeLeavesItsSamples(long changeAfter, long skipStep) {
        decideToSkipStepEight();
        machine.onDataChanged(nowNs);

        answerStop(stopReportAt(changeAfter, 2, 7), A, B);

        assertThat(effects.journaledPlan.skipStep()).isEqualTo(skipStep);
    }

    /** Generation 3 skips step 8. Only a data change for generation 4 is newer than that decision. */
    @ParameterizedTest
    @CsvSource({"7, 4, -1", "8, 4, 8", "7, 3, 8", "0, 0, 8"})
    void shouldKeepASkipAfterARestartUnlessANewerDataChangePrecedesIt(long changeAfter, long changeIn, long skipStep) {
        decideToSkipStepEight();
        answerStop(holding(7, 2, 0), A, B);
        restartCoordinator(recipe().skipNonFinite(), 6, 0);
        machine.takeover().data(new DataPlace(changeAfter, changeIn), false);

        register(A, B);
        answerStop(holding(7, 3, 0), A, B);

        assertThat(effects.journaledPlan.generation().number()).isEqualTo(4);
        assertThat(effects.journaledPlan.skipStep()).isEqualTo(skipStep);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldNeitherSkipNorInspectAStepInANewChapter(boolean wasSkipped) {
        if (wasSkipped) {
            decideToSkipStepEight();
        } else {
            trainTo(7, A, B);
            reportNonFinite(8);
        }
        List.of(A, B).forEach(member -> machine.onExited(member, KILLED, nowNs));

        machine.verdicts().onChapter(0, () -> {});
        startRun(C, D);

        assertThat(machine.plan().skipStep()).isEqualTo(-1);
        assertThat(machine.plan().inspectStep()).isZero();
    }
}
