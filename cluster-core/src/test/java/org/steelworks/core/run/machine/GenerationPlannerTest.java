package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.generation.Generation;
import org.steelworks.core.generation.GenerationPlan;
import org.steelworks.core.generation.GenerationPlan.BaseValidation;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StopReport;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.CoordinatorMachine.Phase;
import org.steelworks.core.run.machine.PortCall.FindBase;
import org.steelworks.core.run.machine.PortCall.Journal;
import org.steelworks.core.run.machine.PortCall.PersistDataChangePoint;
import org.steelworks.core.run.machine.PortCall.RecordSteps;
import org.steelworks.core.run.machine.RunNotice.Type;

/** Tests the plans that a coordinator journals. */
class GenerationPlannerTest extends RecoveryFixture {
    private static final Base CHECKPOINT = Base.checkpoint(4, 3, "step-4");

    private List<Reason> detailsOfTheNextGeneration() {
        effects.clear();
        journalPlan();
        return causes(Type.GENERATION).get(0).details();
    }

    /** Restarts the coordinator while generation 2 replays the steps after the checkpoint. The ledger ends at step 9. */
    private void restartDuringAReplay() {
        trainTo(10, A, B);
        interrupt();
        answerStop(StopReport.empty(), A, B);
        findBase(CHECKPOINT);
        restartCoordinator(recipe(), 9, 4);
        register(A, B);
    }

    /** Journals generation 3, which continues that replay after step 6, and stops it before a member has entered it. */
    private void interruptAnUnstartedPlan() {
        restartDuringAReplay();
        answerStop(holding(6, 2, 0), A, B);
        journalPlan();
        interrupt();
    }

    /** Forms the next generation at step 7, after all state transfers of the current one. */
    private Generation regroupWith(Member... joiners) {
        Generation current = machine.plan().generation();
        interrupt();
        register(joiners);
        answerStop(StopReport.empty(), joiners);
        for (Member member : current.members()) {
            int[] held = current.heldBy(current.indexOf(member)).stream().toArray();
            answerStop(holding(7, current.number(), held), member);
        }
        enterPlannedGeneration();
        return machine.plan().generation();
    }

    @Test
    void shouldPlanANewRunFromTheInitialWeights() {
        reach(Phase.FINDING_BASE);

        findBase(Base.initial());

        Generation generation = new Generation(
                1, List.of(A, B), List.of(new LeafRange(0, 2), new LeafRange(2, 4)), List.of(new int[] {0, 1}));
        assertThat(effects.journaledPlan)
                .usingRecursiveComparison()
                .ignoringFields("reason")
                .isEqualTo(new GenerationPlan(
                        generation,
                        Base.initial(),
                        null,
                        0,
                        new int[] {-1},
                        100,
                        false,
                        -1,
                        0,
                        DataPlace.NONE,
                        1,
                        BaseValidation.AS_DUE,
                        "",
                        0,
                        AuditPlan.NONE));
        assertThat(effects.log).containsExactly(new Journal(effects.journaledPlan));
        assertThat(detailsOfTheNextGeneration())
                .containsExactly(
                        ReasonCode.NO_STATE.of(),
                        BASE_REASON,
                        ReasonCode.LEAF_RANGES.of(2, 4, 2).withDetail(ReasonCode.MACHINE_ROOTS.of(2, 2)));
    }

    @Test
    void shouldContinueFromTheSurvivorsAndRecordTheirDecisionsFirst() {
        trainTo(4, B, C);
        machine.onExited(C, KILLED, nowNs);
        register(A);
        BitSet all = holding(7, 1, 0).held();
        effects.clear();

        answerStop(StopReport.empty(), A);
        answerStop(
                new StopReport(
                        7,
                        5,
                        1,
                        8,
                        1,
                        all,
                        all,
                        1,
                        decision(7),
                        stopReportAt(7, 1, 3).unrecorded()),
                B);

        Generation generation = new Generation(
                2, List.of(A, B), List.of(new LeafRange(0, 2), new LeafRange(2, 4)), List.of(new int[] {1, 0}));
        assertThat(effects.journaledPlan)
                .usingRecursiveComparison()
                .ignoringFields("reason")
                .isEqualTo(new GenerationPlan(
                        generation,
                        new Base(7, 5, Base.Source.MEMBERS, ""),
                        decision(7),
                        1,
                        new int[] {1},
                        100,
                        false,
                        -1,
                        6,
                        DataPlace.NONE,
                        1,
                        BaseValidation.AS_DUE,
                        "",
                        0,
                        AuditPlan.NONE));
        assertThat(effects.log).containsExactly(new RecordSteps(steps(4, 6)), new Journal(effects.journaledPlan));
    }

    @Test
    void shouldContinueFromMembersThatHaveOnlyTheInitialWeights() {
        reach(Phase.RUNNING);
        interrupt();

        answerStop(loaded(0, 1), A, B);
        enterPlannedGeneration();
        reportStable(1, 1);

        assertThat(machine.plan().base()).isEqualTo(new Base(0, 0, Base.Source.MEMBERS, ""));
        assertThat(effects.all(RecordSteps.class)).containsExactly(new RecordSteps(steps(1, 1)));
    }

    @Test
    void shouldPassOnTheJournalledDecisionIfNoMemberHasIt() {
        trainTo(7, A, B);
        interrupt();
        answerStop(holding(7, 1, 0), A, B);
        enterPlannedGeneration();
        interrupt();

        answerStop(loaded(7, 2), A, B);

        assertThat(effects.journaledPlan.generation().number()).isEqualTo(3);
        assertThat(effects.journaledPlan.decision()).isEqualTo(decision(7));
        assertThat(effects.journaledPlan.decidedIn()).isEqualTo(1);
    }

    @Test
    void shouldRollBackToACheckpointIfABucketHasNoHolder() {
        useSettings(recipe().buckets(10, 10).replicas(1));
        trainTo(7, A, B);
        machine.onExited(B, KILLED, nowNs);
        effects.clear();

        answerStop(holding(7, 1, 0), A);
        assertThat(effects.log).containsExactly(new FindBase());
        findBase(CHECKPOINT);

        assertThat(effects.journaledPlan.base()).isEqualTo(CHECKPOINT);
        assertThat(effects.journaledPlan.decision()).isNull();
        assertThat(effects.journaledPlan.sources()).containsExactly(-1, -1);
        assertThat(effects.journaledPlan.recordedThrough()).isEqualTo(4);
        assertThat(machine.lastAcceptedStep()).isEqualTo(4);
        assertThat(detailsOfTheNextGeneration()).startsWith(ReasonCode.BUCKET_LOST.of(1, 7), BASE_REASON);
    }

    @Test
    void shouldRollBackIfTheDecisionOfTheBaseIsNowhere() {
        trainTo(7, A, B);
        interrupt();

        answerStop(loaded(7, 1), A, B);
        findBase(CHECKPOINT);

        assertThat(detailsOfTheNextGeneration()).startsWith(ReasonCode.RECORDS_GONE.of(7, 7));
    }

    @Test
    void shouldRollBackIfTheDecisionBeforeTheBaseIsNowhere() {
        trainTo(7, A, B);
        interrupt();

        answerStop(holding(8, 1, 0), A, B);
        findBase(CHECKPOINT);

        assertThat(detailsOfTheNextGeneration()).startsWith(ReasonCode.RECORDS_GONE.of(7, 7));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, 4, 8})
    void shouldPreferACheckpointToAnOlderGenerationsStateBeforeTheLedgersEnd(long step) {
        restartDuringAReplay();

        answerStop(loaded(step, 1), A, B);
        findBase(CHECKPOINT);

        assertThat(detailsOfTheNextGeneration()).startsWith(ReasonCode.STEP_LOST.of(9));
    }

    @ParameterizedTest
    @CsvSource({"9, 1", "6, 2"})
    void shouldUseStateThatIsAtTheLedgersEndOrFromTheNewestGeneration(long step, long generation) {
        restartDuringAReplay();

        answerStop(holding(step, generation, 0), A, B);

        assertThat(effects.journaledPlan.base()).isEqualTo(new Base(step, step, Base.Source.MEMBERS, ""));
    }

    @Test
    void shouldNotLetTheNewestGenerationVouchForAnOlderOnesStep() {
        restartDuringAReplay();

        answerStop(holding(8, 1, 0), A);
        answerStop(holding(6, 2, 0), B);

        assertThat(machine.phase()).isEqualTo(Phase.FINDING_BASE);
    }

    @ParameterizedTest
    @CsvSource({"6, JOURNALING", "5, FINDING_BASE"})
    void shouldUseOlderStateOnlyIfItIsTheBaseOfThePlanThatNobodyEntered(long step, Phase expected) {
        interruptAnUnstartedPlan();

        answerStop(StopReport.empty(), A);
        answerStop(holding(step, 2, 0), B);

        assertThat(machine.phase()).isEqualTo(expected);
    }

    @Test
    void shouldNotTakeThatBaseFromAWorkerOutsideThePlan() {
        interruptAnUnstartedPlan();
        register(C);
        machine.onExited(B, KILLED, nowNs);

        answerStop(StopReport.empty(), A);
        answerStop(holding(6, 1, 0), C);

        assertThat(machine.phase()).isEqualTo(Phase.FINDING_BASE);
    }

    @Test
    void shouldPlanOnlyASaveByTheHoldersWhenTheRunEnds() {
        useSettings(recipe().workers(3).buckets(10, 10));
        trainTo(7, A, B, C);
        machine.departures().onStopped(ReasonCode.STOP_REQUESTED.of(), nowNs);
        BitSet all = holding(7, 1, 0, 1).held();

        answerStop(StopReport.empty(), A);
        answerStop(new StopReport(7, 5, 1, 7, 1, all, all, 1, decision(7), List.of()), B, C);

        Generation generation = new Generation(
                2, List.of(B, C), List.of(new LeafRange(0, 2), new LeafRange(2, 4)), List.of(new int[] {0}, new int[] {1
                }));
        assertThat(effects.journaledPlan)
                .usingRecursiveComparison()
                .ignoringFields("reason")
                .isEqualTo(new GenerationPlan(
                        generation,
                        new Base(7, 5, Base.Source.MEMBERS, ""),
                        decision(7),
                        1,
                        new int[] {0, 1},
                        7,
                        true,
                        -1,
                        6,
                        DataPlace.NONE,
                        2,
                        BaseValidation.SKIP,
                        "",
                        0,
                        AuditPlan.NONE));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void shouldDropOnlyTheCopiesThatWereToLeaveOnceAJoinerHasItsBuckets(int seed) {
        useSettings(recipe().leaves(8)
                .workers(2, 8)
                .buckets(new SplittableRandom(seed).ints(20, 1, 100).toArray()));
        trainTo(7, member(0, 1), member(1, 1));

        for (int slot = 2; slot < 8; slot++) {
            Generation moving = regroupWith(member(slot, 1));
            Generation settled = regroupWith();

            assertThat(settled.heldBy(slot)).isEqualTo(moving.heldBy(slot));
            assertThat(settled.holders()).allMatch(holders -> holders.length == 2);
        }
    }

    @Test
    void shouldNameTheMachineThatLacksMemoryForItsRanges() {
        machine.balance().onOffered(B.worker(), new WorkerMemory(300L << 20, 0, 500L << 20, 0, 0, 0, 0));

        reach(Phase.JOURNALING);

        assertThat(detailsOfTheNextGeneration()).endsWith(ReasonCode.RANGES_TOO_LARGE.of("b", 500, 300));
    }

    @Test
    void shouldPersistADataChangeBeforeThePlanThatAppliesIt() {
        trainTo(7, A, B);
        machine.onDataChanged(nowNs);
        effects.clear();

        answerStop(holding(7, 1, 0), A, B);

        assertThat(effects.log)
                .containsExactly(new PersistDataChangePoint(new DataPlace(7, 2)), new Journal(effects.journaledPlan));
    }

    @Test
    void shouldNotChangeTheDataOfRecordedStepsThatAreReplayed() {
        restartDuringAReplay();
        machine.onDataChanged(nowNs);

        answerStop(StopReport.empty(), A, B);
        findBase(CHECKPOINT);

        assertThat(effects.journaledPlan.data()).isEqualTo(new DataPlace(9, 3));
    }

    @Test
    void shouldPostponeADataChangeUntilThePreviousPlanIsDurable() {
        trainTo(7, A, B);
        interrupt();
        answerStop(holding(7, 1, 0), A, B);
        machine.onDataChanged(nowNs);
        machine.onExited(B, KILLED, nowNs);

        answerStop(holding(7, 1, 0), A);
        assertThat(effects.journaledPlan.data()).isEqualTo(DataPlace.NONE);
        enterPlannedGeneration();
        machine.changes().onJournaled(2, nowNs);
        answerStop(holding(7, 3, 0), A);

        assertThat(causes(Type.STOPPING)).endsWith(ReasonCode.DATA_CHANGED.of());
        assertThat(effects.all(PersistDataChangePoint.class))
                .containsExactly(new PersistDataChangePoint(new DataPlace(7, 4)));
    }
}
