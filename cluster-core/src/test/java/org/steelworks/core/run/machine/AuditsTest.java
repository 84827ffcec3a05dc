package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.device.DeviceHistory;
import org.steelworks.core.generation.AuditPlan;
import org.steelworks.core.generation.AuditPlan.Mode;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Member;
import org.steelworks.core.protocol.StepNotice;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.AuditRecord.Span;
import org.steelworks.core.run.machine.RunNotice.Type;
import org.steelworks.core.spec.ClusterSpec;

/** Tests which audits are planned, also after a restart. {@link AuditVerdictsTest} has the effects of their results. */
class AuditsTest {
    private static final List<Member> THREE = GenerationPlanBuilder.members("a/w0", "b/w0", "c/w0");
    private static final List<Member> TWO = THREE.subList(0, 2);
    private static final List<Member> ONE = THREE.subList(0, 1);
    private static final List<Span> DISPUTED = List.of(new Span("a/w0", 9, 16L), new Span("b/w0", 9, 16L));
    private static final Reason DISPUTE = ReasonCode.AUDIT_DISPUTED.of("a/w0, b/w0", 8);

    private final CoordinatorFixture.Effects effects = new CoordinatorFixture.Effects();
    private final Generations generations = new Generations();
    private Audits audits = audits(new PlanSettingsBuilder(), 8);

    private Audits audits(PlanSettingsBuilder settings, long every) {
        return new Audits(
                settings.audits(new AuditSettings(every, true, true)).build(),
                effects,
                generations,
                new Notices(effects, generations, new RunHistory(0, 0)),
                new Rollbacks());
    }

    private static AuditPlan plan(Mode mode, long firstStep) {
        return new AuditPlan(mode, firstStep, 8);
    }

    private void begin(List<Member> members, Base base, long decidedIn) {
        generations.recover(new GenerationPlanBuilder(members)
                .number(generations.number() + 1)
                .base(base)
                .decidedIn(decidedIn)
                .audit(audits.plan(members, base.step(), 100))
                .build());
        audits.onGeneration();
    }

    private void begin(List<Member> members) {
        begin(members, Base.initial(), 0);
    }

    private void disagree(long step, long nextStep) {
        audits.onPaused(new StepNotice.Audited(generations.number(), step, AuditFixture.mismatch(0, 1), nextStep));
    }

    private static AuditRecord stored(List<Span> unchecked, List<Span> disputed, AuditRecord.Rollback rollback) {
        return new AuditRecord(
                20, unchecked, List.of(), disputed, List.of(), List.of(), rollback, 3, false, DeviceHistory.EMPTY);
    }

    private void recoverPlan(long baseStep, long decidedIn) {
        generations.recover(new GenerationPlanBuilder(TWO)
                .number(5)
                .base(GenerationPlanBuilder.inMemory(baseStep))
                .decidedIn(decidedIn)
                .build());
    }

    @ParameterizedTest
    @CsvSource({"0, 8", "7, 8", "8, 9", "99, 100"})
    void shouldAuditTheDueStepOrTheFirstOneAfterAMissedAudit(long baseStep, long firstStep) {
        assertThat(audits.plan(TWO, baseStep, 100)).isEqualTo(plan(Mode.PERIODIC, firstStep));
    }

    @Test
    void shouldBeginAutomaticAuditsAfter200Steps() {
        audits = audits(new PlanSettingsBuilder(), ClusterSpec.AUDIT_AUTO);

        assertThat(audits.plan(TWO, 0, 1000)).isEqualTo(new AuditPlan(Mode.PERIODIC, 200, ClusterSpec.AUDIT_AUTO));
    }

    @Test
    void shouldNeedTwoMembersAndAStepToAudit() {
        assertThat(audits.plan(ONE, 0, 100)).isEqualTo(AuditPlan.NONE);
        assertThat(audits.plan(TWO, 50, 50)).isEqualTo(AuditPlan.NONE);
        assertThat(audits.isPossible(0)).isFalse();
        begin(ONE);
        assertThat(audits.isPossible(0)).isFalse();
        begin(TWO);
        assertThat(audits.isPossible(99)).isTrue();
        assertThat(audits.isPossible(100)).isFalse();
    }

    @Test
    void shouldPlanAndStoreNothingIfAuditsAreOff() {
        audits = audits(new PlanSettingsBuilder(), ClusterSpec.AUDIT_OFF);

        begin(THREE);

        assertThat(generations.plan().audit()).isEqualTo(AuditPlan.NONE);
        assertThat(audits.isPossible(0)).isFalse();
        assertThat(effects.log).isEmpty();
    }

    @Test
    void shouldKeepTheMembersNextAuditUnlessTheRunReturnsToACheckpoint() {
        begin(TWO);
        audits.onPeriodicClean(new StepNotice.Audited(1, 8, AuditFixture.CLEAN, 40));
        begin(TWO, GenerationPlanBuilder.inMemory(10), 1);
        assertThat(audits.plan(TWO, 10, 100)).isEqualTo(plan(Mode.PERIODIC, 40));

        begin(TWO, Base.checkpoint(10, 10, "step-10"), 0);
        assertThat(audits.plan(TWO, 10, 100)).isEqualTo(plan(Mode.PERIODIC, 16));

        begin(TWO, Base.checkpoint(20, 20, "step-20"), 0);
        assertThat(audits.plan(TWO, 20, 100))
                .as("the audit of step 16 was missed")
                .isEqualTo(plan(Mode.PERIODIC, 21));
    }

    @Test
    void shouldAuditAtOnceWhileAWorkerWaitsToLeave() {
        begin(THREE);
        assertThat(audits.needsGeneration(3)).isFalse();
        audits.holdUntilAudited(THREE.get(1), ReasonCode.SCALED_DOWN.of());
        audits.holdUntilAudited(THREE.get(2), ReasonCode.PAUSED.of());
        audits.cancelLeaving(ReasonCode.SCALED_DOWN);
        assertThat(audits.needsGeneration(3)).isTrue();
        assertThat(audits.needsGeneration(100)).isFalse();

        begin(THREE, GenerationPlanBuilder.inMemory(3), 1);

        assertThat(generations.plan().audit()).isEqualTo(plan(Mode.CHECK, 4));
        assertThat(audits.needsGeneration(3)).isFalse();
        assertThat(audits.takeLeaving()).isEqualTo(Map.of(THREE.get(2), ReasonCode.PAUSED.of()));
        assertThat(audits.plan(THREE, 3, 100)).isEqualTo(plan(Mode.PERIODIC, 8));
    }

    @Test
    void shouldVoteOnADisputeAsSoonAsThereAreThreeMembersEvenIfOneWantsToLeave() {
        begin(TWO);
        disagree(8, 16);
        assertThat(audits.plan(TWO, 7, 100)).isEqualTo(plan(Mode.PERIODIC, 16));

        audits.holdUntilAudited(THREE.get(0), ReasonCode.SCALED_DOWN.of());

        assertThat(audits.plan(THREE, 10, 100)).isEqualTo(plan(Mode.VOTE, 11));
    }

    @Test
    void shouldDecideADisputedLastStepWithoutAnotherAudit() {
        begin(TWO);

        disagree(100, 104);

        assertThat(audits.plan(TWO, 99, 100)).isEqualTo(AuditPlan.NONE);
        assertThat(audits.plan(TWO, 98, 100).mode()).isEqualTo(Mode.PERIODIC);
    }

    @Test
    void shouldForgetVotesWaiversAndDeparturesInANewChapter() {
        begin(TWO);
        disagree(100, 104);
        audits.holdUntilAudited(THREE.get(0), ReasonCode.SCALED_DOWN.of());

        audits.onChapter(20);

        assertThat(audits.plan(THREE, 20, 100)).isEqualTo(plan(Mode.PERIODIC, 24));
        assertThat(audits.plan(TWO, 99, 100)).isEqualTo(plan(Mode.PERIODIC, 100));
        assertThat(effects.audits.supersededGeneration()).isEqualTo(1);
        assertThat(effects.audits.unchecked()).containsExactly(new Span("a/w0", 1, 20L), new Span("b/w0", 1, 20L));
    }

    @ParameterizedTest
    @CsvSource({"8, 3, true", "8, 2, false", "-1, 3, false"})
    void shouldWantAVoterForAStoredDisputeIfItCanHaveALeaf(long every, int leaves, boolean expected) {
        audits = audits(new PlanSettingsBuilder().leaves(leaves), every);
        assertThat(audits.wantsVoter()).isFalse();

        audits.recover(stored(List.of(), DISPUTED, null), 30);

        assertThat(audits.wantsVoter()).isEqualTo(expected);
    }

    @Test
    void shouldWantNoVoterForReplicasThatDiffer() {
        begin(TWO);

        assertThat(audits.deferRollback(new PendingRollback(3, Reason.plain("replicas differ"), TWO)))
                .isFalse();

        assertThat(audits.wantsVoter()).isFalse();
    }

    @ParameterizedTest
    @CsvSource({
        "MEMBERS, 1, 6, true",
        "MEMBERS, 2, 6, false",
        "MEMBERS, 0, 6, false",
        "MEMBERS, 1, 4, false",
        "CHECKPOINT, 1, 6, false"
    })
    void shouldAttributeStepsToAbsentWorkersOnlyIfNewerStateOfAnAbandonedGenerationReturns(
            Base.Source source, long decidedIn, long step, boolean returned) {
        begin(TWO);
        begin(THREE.subList(2, 3), Base.checkpoint(4, 4, "step-4"), 0);

        begin(ONE, new Base(step, step, source, ""), decidedIn);

        assertThat(effects.audits.unchecked())
                .containsExactly(
                        new Span("a/w0", 1, null),
                        new Span("b/w0", 1, returned ? step : 4),
                        new Span("c/w0", returned ? 1 : 5, step));
    }

    @Test
    void shouldResumeTheScheduleAndRefuseSupersededGenerationsAfterARestart() {
        recoverPlan(22, 4);
        AuditRecord record = stored(List.of(new Span("a/w0", 21, null), new Span("b/w0", 21, null)), List.of(), null);

        audits.recover(
                record.withDevices(AuditRecord.EMPTY.asStartOf("parent", 9, 0).devices()), 23);

        assertThat(audits.plan(THREE, 22, 100)).isEqualTo(plan(Mode.PERIODIC, 24));
        assertThat(generations.isForeign(3)).isTrue();
        assertThat(generations.isForeign(4)).isFalse();
        assertThat(audits.record()).isEqualTo(record);
        assertThat(effects.log).as("an unchanged record is not written again").isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"25, 30, 4, 26", "25, 22, 4, 23", "25, 30, 3, 21"})
    void shouldAddTheMembersOfAJournalledPlanThatTheRecordLacks(
            long baseStep, long lastRecordedStep, long decidedIn, long from) {
        recoverPlan(baseStep, decidedIn);

        audits.recover(stored(List.of(new Span("a/w0", 21, null)), List.of(), null), lastRecordedStep);

        assertThat(effects.audits.unchecked())
                .containsExactly(new Span("a/w0", 21, null), new Span("b/w0", from, null));
    }

    @Test
    void shouldRaiseAStoredDisputeAgainAndVoteOnIt() {
        audits.recover(stored(List.of(), DISPUTED, null), 30);

        assertThat(effects.events).containsExactly(RunNotice.of(Type.DISPUTED, 0, "", 30, DISPUTE));
        assertThat(audits.plan(THREE, 30, 100)).isEqualTo(plan(Mode.VOTE, 31));
    }

    @Test
    void shouldNotRaiseAStoredDisputeWhileARollbackIsPending() {
        audits.recover(stored(List.of(), DISPUTED, new AuditRecord.Rollback(8, "a verdict")), 30);

        assertThat(effects.events).isEmpty();
    }

    @Test
    void shouldRecordUncheckedStepsAsUnverifiedWhenARunResumesWithoutAudits() {
        audits = audits(new PlanSettingsBuilder(), ClusterSpec.AUDIT_OFF);
        recoverPlan(25, 4);

        audits.recover(stored(List.of(new Span("a/w0", 21, null)), List.of(), null), 30);

        assertThat(effects.audits.unchecked()).isEmpty();
        assertThat(effects.audits.unverified()).containsExactly(new Span("a/w0", 21, 30L));
        assertThat(effects.events)
                .containsExactly(
                        RunNotice.of(Type.UNVERIFIED, 5, "a/w0", 30, ReasonCode.AUDIT_MISSED.of(21, 30, "a/w0")));
    }

    @Test
    void shouldRaiseAnUnfinishedVoteAndTheUnauditedStepsWhenTheRunCompletes() {
        begin(THREE);
        audits.onPeriodicClean(new StepNotice.Audited(1, 8, AuditFixture.CLEAN, 16));
        disagree(16, 24);
        begin(ONE, GenerationPlanBuilder.inMemory(15), 1);
        effects.clear();

        audits.onCompleted(100);

        assertThat(effects.events(Type.DISPUTED)).containsExactly(RunNotice.of(Type.DISPUTED, 2, "", 100, DISPUTE));
        assertThat(effects.events(Type.UNVERIFIED)).extracting(RunNotice::step).containsExactly(100L, 15L, 15L);
        assertThat(effects.audits.unverified())
                .containsExactly(new Span("a/w0", 9, 100L), new Span("b/w0", 9, 15L), new Span("c/w0", 9, 15L));
    }

    @Test
    void shouldRaiseNothingWhenARunCompletesWithACleanAudit() {
        begin(TWO);
        audits.onPeriodicClean(new StepNotice.Audited(1, 100, AuditFixture.CLEAN, 104));
        effects.clear();

        audits.onCompleted(100);

        assertThat(effects.events).isEmpty();
        assertThat(effects.audits.unchecked()).isEmpty();
    }

    @Test
    void shouldNotCountTheVotesOfAnEarlierChapter() {
        begin(THREE);
        StepNotice.Audited vote = new StepNotice.Audited(1, 8, AuditFixture.outvoted(1), 16);
        audits.onPaused(vote);

        audits.onChapter(0);
        begin(THREE);

        assertThat(audits.onPaused(vote)).isEqualTo(new Audits.Regroup(ReasonCode.AUDIT_REPEATED.of(8), Map.of()));
    }
}
