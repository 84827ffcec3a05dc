package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.Ended;
import org.steelworks.core.run.machine.PortCall.ExcludeFaulty;
import org.steelworks.core.run.machine.PortCall.Expel;
import org.steelworks.core.run.machine.PortCall.RecordSteps;
import org.steelworks.core.run.machine.PortCall.Release;
import org.steelworks.core.run.machine.PortCall.SendPlan;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests what a run discards when it rolls back suspect state and begins a chapter. */
class NewChapterTest extends RecoveryFixture {
    private static final PendingRollback DAMAGED_SHARD =
            new PendingRollback(12, Reason.plain("a damaged shard"), List.of());

    /** A, B and C have decided step 31, and step 25 has a checkpoint. */
    @BeforeEach
    void trainWithThreeMembers() {
        useSettings(recipe().workers(3));
        trainTo(31, A, B, C);
        machine.onPublished(25, nowNs);
        effects.clear();
    }

    private void rollBack(WorkerId... refused) {
        machine.verdicts().onDoubt(DAMAGED_SHARD, List.of(), 30, List.of(refused), nowNs);
        effects.clear();
    }

    private void resumeFromStepTen() {
        register(D);
        answerStop(StopReport.empty(), D);
        findBase(Base.checkpoint(10, 10, "step-10"));
        enterPlannedGeneration();
    }

    /** Replicas are compared every ten steps. */
    @ParameterizedTest
    @CsvSource({"30, 20, 19", "10, 0, 0", "4, 0, 0"})
    void shouldRollBackBeforeTheLastStepAtWhichReplicasMatched(long step, long lastMatching, long lastGood) {
        send(C, new StepNotice.Differs(1, step, 5, 1));

        Reason reason = ReasonCode.WEIGHTS_DIFFER.of(C.worker(), B.worker(), 5, step, lastMatching);
        assertThat(machine.verdicts().pendingRollback())
                .isEqualTo(new PendingRollback(lastGood, reason, List.of(C, B)));
        assertThat(effects.log).startsWith(event(Type.DIFFERS, 1, C, 30, reason));
    }

    @Test
    void shouldRestartTheSuspectsEvenIfTheyAreSilentAndReleaseTheOthers() {
        send(C, new StepNotice.Differs(1, 30, 5, 1));
        Reason reason = machine.verdicts().pendingRollback().reason();
        assertThat(advanceTime(60, member -> null))
                .as("seconds without a generation")
                .isEqualTo(60);

        machine.verdicts().onChapter(10, () -> {});

        assertThat(effects.all(Release.class)).containsExactly(new Release(A, reason.english()));
        assertThat(effects.all(Expel.class)).containsExactly(new Expel(B, reason), new Expel(C, reason));
        assertThat(machine.verdicts().pendingRollback()).isNull();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldExcludeTheBlamedWorkerAtTheLatestWhenTheChapterBegins(boolean early) {
        rollBack(B.worker());
        reattach(B);
        assertThat(effects.log).isEmpty();
        if (early) {
            machine.verdicts().excludeBlamedWorkers();
            assertThat(machine.isRegistered(B)).isFalse();
        }

        machine.verdicts().onChapter(10, () -> {});

        assertThat(effects.all(ExcludeFaulty.class)).containsExactly(new ExcludeFaulty(B, DAMAGED_SHARD.reason()));
        assertThat(effects.all(Release.class)).extracting(Release::member).containsExactly(A, C);
    }

    @Test
    void shouldRecordAndSaveTheLaterStepsAgain() {
        rollBack();

        machine.verdicts().onChapter(10, () -> {});
        assertThat(machine.lastAcceptedStep()).isEqualTo(10);
        assertThat(machine.lastCheckpointStep()).isEqualTo(10);
        assertThat(effects.audits.rollback()).isNull();
        resumeFromStepTen();
        reportStable(11, 14);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        answerStop(holding(15, 2, 0), D);

        assertThat(causes(Type.STOPPING)).startsWith(ReasonCode.CHAPTER_BEGINS.of());
        assertThat(effects.all(RecordSteps.class)).containsExactly(new RecordSteps(steps(11, 14)));
        assertThat(effects.journaledPlan.lastStep()).isEqualTo(15);
        assertThat(effects.journaledPlan.snapshotBase()).isTrue();
    }

    @Test
    void shouldExpelAWorkerThatReturnsWithStateOfTheEarlierChapter() {
        rollBack();
        machine.verdicts().onChapter(10, () -> {});

        reattach(A);
        answerStop(holding(31, 1, 0), A);

        assertThat(effects.all(Expel.class)).containsExactly(new Expel(A, ReasonCode.FOREIGN_STATE.of(1)));
    }

    @Test
    void shouldNotWaitForTheStateOfTheEarlierChapter() {
        machine.onMissing(A, UNREACHABLE, nowNs);
        rollBack();
        machine.verdicts().onChapter(10, () -> {});
        resumeFromStepTen();

        send(D, new StepNotice.Stable(2, 10, steps(11, 11)));

        assertThat(machine.possibleHolders()).isEmpty();
    }

    @Test
    void shouldForgetTheCrashesAndTheMissingValidationOfTheEarlierChapter() {
        machine.takeover().markValidationMissing(10);
        machine.onCrashed(A, KILLED, nowNs);
        machine.onCrashed(B, KILLED, nowNs);
        rollBack();
        machine.verdicts().onChapter(10, () -> {});
        resumeFromStepTen();

        machine.onCrashed(D, KILLED, nowNs);

        assertThat(machine.plan().validation()).isEqualTo(BaseValidation.AS_DUE);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
    }

    @Test
    void shouldEndAStoppedRunOnlyOnceItsChapterHasBegun() {
        rollBack();

        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        assertThat(effects.log).isEmpty();
        machine.verdicts().onChapter(10, () -> {});

        assertThat(effects.log)
                .endsWith(event(Type.ENDED, 1, 10, ReasonCode.STOP_REQUESTED.of()), new Ended(10, false));
    }

    @Test
    void shouldReleaseADrainedMemberWhoseStateIsSuspectAlthoughAnotherIsMissing() {
        machine.onMissing(A, UNREACHABLE, nowNs);
        rollBack();

        machine.departures().onLeaving(B, KILLED, nowNs);

        assertThat(effects.all(Release.class)).containsExactly(new Release(B, "killed"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"a voter is lost", "the run stops"})
    void shouldRollBackDifferingReplicasIfTheirVoteCannotBeHeld(String cause) {
        useSettings(recipe().workers(3).audits(new AuditSettings(50, true, true)));
        trainTo(31, A, B, C);
        send(C, new StepNotice.Differs(1, 30, 0, 1));
        assertThat(machine.verdicts().pendingRollback()).isNull();

        if (cause.equals("a voter is lost")) {
            machine.onExited(A, KILLED, nowNs);
            answerStop(holding(31, 1, 0), B, C);
            journalPlan();
        } else {
            machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
            answerStop(StopReport.empty(), A, B, C);
        }

        assertThat(machine.verdicts().pendingRollback().lastGoodStep()).isEqualTo(19);
        assertThat(machine.phase()).isEqualTo(Phase.WAITING);
        assertThat(effects.all(SendPlan.class)).isEmpty();
    }
}
