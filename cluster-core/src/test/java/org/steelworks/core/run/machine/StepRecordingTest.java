package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.progress.Progress;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Acknowledge;
import org.steelworks.core.run.machine.PortCall.Confirm;
import org.steelworks.core.run.machine.PortCall.Ended;
import org.steelworks.core.run.machine.PortCall.RecordSteps;
import org.steelworks.core.run.machine.PortCall.RecordValidation;
import org.steelworks.core.run.machine.PortCall.Stop;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests how the steps that members report reach the ledger. */
class StepRecordingTest extends RecoveryFixture {
    private static final StableStep LAST = new StableStep(decision(100), 3 * SECOND, SECOND);

    private static ValidationLosses loss(int batch, double loss) {
        return new ValidationLosses(batch, List.of(new ValidationLosses.Batch(loss, 1)));
    }

    /** Resumes a run from the checkpoint of a step that was recorded without its validation. */
    private void resumeWithoutValidationAt(long step) {
        machine = new CoordinatorMachine(recipe().build(), effects, step, step);
        machine.takeover().markValidationMissing(step);
        reach(Phase.FINDING_BASE);
        findBase(Base.checkpoint(step, step, "step"));
        enterPlannedGeneration();
        effects.clear();
    }

    /** Stops a run at its last step, and lets its members report that step with these losses. */
    private void stopAtTheLastStep(ValidationLosses losses) {
        trainTo(100, A, B);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        answerStop(holding(100, 1, 0), A, B);
        enterPlannedGeneration();
        finishLastStep(LAST, losses);
        store(100);
    }

    @Test
    void shouldRecordEachStableStepOnceWhicheverMemberReportsIt() {
        reach(Phase.RUNNING);

        send(A, new StepNotice.Stable(1, 3, steps(1, 2)));
        send(B, new StepNotice.Stable(1, 3, steps(1, 2)));
        send(B, new StepNotice.Stable(1, 5, steps(2, 4)));

        assertThat(effects.log).containsExactly(new RecordSteps(steps(1, 2)), new RecordSteps(steps(3, 4)));
        assertThat(machine.lastAcceptedStep()).isEqualTo(4);
    }

    @Test
    void shouldAcknowledgeToAllMembersOnlyStepsThatAreRecordedAndAccepted() {
        trainTo(3, A, B, C);
        reportStable(3, 6);
        effects.clear();

        machine.onRecorded(4, nowNs);
        machine.onRecorded(9, nowNs);

        assertThat(effects.log)
                .containsExactly(
                        new Acknowledge(A, 4), new Acknowledge(B, 4), new Acknowledge(A, 6), new Acknowledge(B, 6));
    }

    @Test
    void shouldAcknowledgeNothingBeforeTheFirstPlan() {
        reach(Phase.STOPPING);

        machine.onRecorded(4, nowNs);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldStopIfMembersNoLongerHaveTheStepsAfterTheLedger() {
        trainTo(7, A, B);

        reportStable(8, 9);

        assertThat(effects.log)
                .containsExactly(
                        event(Type.STOPPING, 1, 6, ReasonCode.RECORDS_GONE.of(7, 7)), new Stop(A, 1), new Stop(B, 1));
    }

    @Test
    void shouldNotActOnAGapBeforeAllMembersAreReady() {
        reach(Phase.FORMING);

        reportStable(3, 4);

        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldExpectTheScheduledCheckpointOfARecordedStep() {
        useSettings(recipe().snapshotDue(step -> step == 5));
        trainTo(7, A, B);

        send(A, new StepNotice.Heartbeat(1, Progress.NONE, 6, List.of()));

        assertThat(machine.blockedReason())
                .isEqualTo(ReasonCode.SAVE_FAILED.of(5, ReasonCode.PART_MISSING.of(A.worker())));
    }

    @Test
    void shouldRecordTheLastStepWithTheDigestAndTheLossesOfAllMembers() {
        useSettings(recipe().buckets(10, 10, 10)
                .digestFold(parts -> new Digest128(List.of(parts).hashCode(), parts.length)));
        trainTo(100, A, B);
        List<Digest128> digests = List.of(new Digest128(1, 2), new Digest128(3, 4), new Digest128(5, 6));

        send(A, new StepNotice.Finished(1, 100, null, List.of(1), List.of(digests.get(1)), loss(0, 2)));
        send(A, new StepNotice.Finished(1, 100, null, List.of(1), List.of(digests.get(1)), loss(0, 2)));
        assertThat(effects.log).isEmpty();
        send(
                B,
                new StepNotice.Finished(
                        1, 100, LAST, List.of(2, 0), List.of(digests.get(2), digests.get(0)), loss(1, 5)));

        StableStep expected =
                LAST.withWeightsDigest(new Digest128(digests.hashCode(), 3)).withValidationLoss(3.5);
        assertThat(effects.log).containsExactly(new RecordSteps(List.of(expected)));
        assertThat(machine.phase()).isEqualTo(Phase.ENDING);
    }

    @Test
    void shouldRecordTheLastStepOnceAndWithoutADigestIfAMemberHasNone() {
        trainTo(100, A, B);

        for (int i = 0; i < 2; i++) {
            send(A, new StepNotice.Finished(1, 100, LAST, List.of(0), List.of(), ValidationLosses.NONE));
            finish(B, LAST, ValidationLosses.NONE);
        }

        assertThat(effects.log).containsExactly(new RecordSteps(List.of(LAST)));
    }

    @Test
    void shouldIgnoreTheEndOfAnotherStepThanTheLast() {
        trainTo(7, A, B);

        members.forEach(member -> send(
                member,
                new StepNotice.Finished(1, 7, steps(7, 7).get(0), List.of(), List.of(), ValidationLosses.NONE)));

        assertThat(effects.log).isEmpty();
        assertThat(machine.phase()).isEqualTo(Phase.RUNNING);
    }

    @Test
    void shouldStopIfNeitherTheLedgerNorAMemberHasTheLastStep() {
        trainTo(99, A, B);

        finishLastStep(null, ValidationLosses.NONE);

        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.RECORDS_GONE.of(99, 100));
        assertThat(machine.phase()).isEqualTo(Phase.STOPPING);
    }

    @Test
    void shouldConfirmOnceALastStepThatAnEarlierCoordinatorRecorded() {
        trainTo(100, A, B);
        restartCoordinator(recipe(), 100, 0);
        reattach(A, B);
        effects.clear();

        finishLastStep(null, ValidationLosses.NONE);
        finishLastStep(null, ValidationLosses.NONE);

        assertThat(effects.log).containsExactly(new Confirm(100));
        assertThat(machine.phase()).isEqualTo(Phase.ENDING);
    }

    @Test
    void shouldNotCompleteARunThatWasStoppedInItsLastValidation() {
        stopAtTheLastStep(ValidationLosses.SKIPPED);

        assertThat(effects.all(Ended.class)).containsExactly(new Ended(100, false));
        assertThat(effects.all(RecordValidation.class)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldCompleteAStoppedRunWhoseLastValidationIsDoneOrNotDue(boolean validated) {
        stopAtTheLastStep(validated ? loss(0, 2) : ValidationLosses.NONE);

        assertThat(effects.all(Ended.class)).containsExactly(new Ended(100, true));
    }

    @Test
    void shouldCompleteARunWhoseLastValidationLossIsNaN() {
        trainTo(100, A, B);

        finishLastStep(LAST, loss(0, Double.NaN));
        store(100);

        assertThat(effects.all(Ended.class)).containsExactly(new Ended(100, true));
        assertThat(effects.all(RecordValidation.class)).isEmpty();
    }

    @Test
    void shouldCompleteAStoppedRunWhoseLastStepWasRecordedBeforeTheStop() {
        trainTo(100, A, B);
        finishLastStep(LAST, loss(0, 2));
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        machine.onExited(B, KILLED, nowNs);
        answerStop(holding(100, 1, 0), A);
        enterPlannedGeneration();

        finishLastStep(LAST, ValidationLosses.SKIPPED);
        store(100);

        assertThat(effects.all(Ended.class)).containsExactly(new Ended(100, true));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldMakeUpAMissingValidationBeforeItTrains(boolean hasLoss) {
        resumeWithoutValidationAt(7);
        assertThat(machine.plan().validation()).isEqualTo(BaseValidation.MAKE_UP);
        assertThat(machine.plan().lastStep()).isEqualTo(7);

        finishLastStep(null, hasLoss ? loss(0, 2.5) : ValidationLosses.NONE);
        answerStop(loaded(7, 1), A, B);

        assertThat(effects.all(RecordValidation.class))
                .isEqualTo(hasLoss ? List.of(new RecordValidation(7, 2.5)) : List.of());
        assertThat(causes(Type.STOPPING)).containsExactly(ReasonCode.TRAINING_RESUMES.of(7));
        assertThat(effects.journaledPlan.validation()).isEqualTo(BaseValidation.AS_DUE);
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(100);
    }

    @Test
    void shouldCompleteARunByMakingUpItsLastValidation() {
        resumeWithoutValidationAt(100);

        finishLastStep(null, loss(0, 2.5));

        assertThat(effects.log).startsWith(new RecordValidation(100, 2.5)).endsWith(new Ended(100, true));
    }

    @Test
    void shouldNoticeALostPartOfTheLastCheckpoint() {
        reach(Phase.ENDING);

        send(A, new StepNotice.Heartbeat(1, Progress.NONE, 100, List.of()));

        assertThat(causes(Type.CHECKPOINT_FAILED)).containsExactly(ReasonCode.PART_MISSING.of(A.worker()));
    }
}
