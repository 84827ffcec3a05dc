package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

class RecoveryPlanTest {
    private static final int BUCKETS = 2;

    private static BitSet bucketSet(int... buckets) {
        BitSet set = new BitSet();
        for (int bucket : buckets) {
            set.set(bucket);
        }
        return set;
    }

    private static Decision decision(long step) {
        return new Decision(
                step, true, step, 1.0, 1.0, 1.0, 1e-3, new Digest128(step, step), null, null, null, List.of());
    }

    /**
     * Returns the report of a member that decided {@code step} in generation 3 and prepared step {@code preparedStep} in
     * generation {@code preparedGeneration}.
     */
    private static StopReport report(long step, long preparedStep, long preparedGeneration, int... buckets) {
        return new StopReport(
                step,
                Math.max(step, 0),
                3,
                preparedStep,
                preparedGeneration,
                bucketSet(buckets),
                bucketSet(buckets),
                3,
                step > 0 ? decision(step) : null,
                List.of());
    }

    @Test
    void shouldTakeTheHighestStepAndCountMembersThatCanApplyIt() {
        RecoveryPlan plan = RecoveryPlan.of(List.of(report(7, 8, 3, 0), report(6, 7, 3, 1)), null, 0, BUCKETS);

        assertThat(plan.step()).isEqualTo(7);
        assertThat(plan.appliedSteps()).isEqualTo(7);
        assertThat(plan.bucketsByMember()).containsExactly(bucketSet(0), bucketSet(1));
    }

    @Test
    void shouldNotCountAMemberThatPreparedTheStepInAnotherGeneration() {
        RecoveryPlan plan = RecoveryPlan.of(List.of(report(7, 8, 3, 0, 1), report(6, 7, 2, 1)), null, 0, BUCKETS);

        assertThat(plan.step()).isEqualTo(7);
        assertThat(plan.bucketsByMember()).containsExactly(bucketSet(0, 1), bucketSet());
    }

    @Test
    void shouldFallBackToTheNewestStepWithAllBuckets() {
        RecoveryPlan plan =
                RecoveryPlan.of(List.of(report(4, 4, 2, 0), report(3, 3, 3, 0), report(3, 3, 3, 1)), null, 0, BUCKETS);

        assertThat(plan.step()).isEqualTo(3);
        assertThat(plan.bucketsByMember()).containsExactly(bucketSet(), bucketSet(0), bucketSet(1));
    }

    @Test
    void shouldNameTheLostBucket() {
        RecoveryPlan plan = RecoveryPlan.of(List.of(report(7, 7, 3, 0), report(-1, -1, 0)), null, 0, BUCKETS);

        assertThat(plan.step()).isNegative();
        assertThat(plan.reason()).hasToString("bucket 1 has no holder at step 7 any more");
        assertThat(RecoveryPlan.of(List.of(report(-1, -1, 0)), null, 0, BUCKETS).reason())
                .hasToString("no member has state of the run");
    }

    @Test
    void shouldUseTheJournalledDecisionIfNoMemberHasIt() {
        RecoveryPlan plan = RecoveryPlan.of(
                List.of(new StopReport(7, 7, 3, 7, 3, bucketSet(0, 1), bucketSet(0, 1), 3, null, List.of())),
                decision(7),
                3,
                BUCKETS);

        assertThat(plan.decision()).isEqualTo(decision(7));
        assertThat(plan.decisionGeneration()).isEqualTo(3);
    }

    @Test
    void shouldTakeTheDecisionAndTheAppliedStepsFromAMemberAtTheRecoveryStep() {
        StopReport ahead = new StopReport(7, 5, 4, 7, 4, bucketSet(0), bucketSet(0, 1), 6, decision(7), List.of());

        RecoveryPlan plan =
                RecoveryPlan.of(List.of(ahead, report(6, 7, 4, 1)), decision(7).withValidationLoss(2.0), 2, BUCKETS);

        assertThat(plan)
                .isEqualTo(new RecoveryPlan(
                        7, 5, decision(7), 4, List.of(bucketSet(0), bucketSet(1)), ReasonCode.LAST_DECIDED.of(7)));
    }

    /** The first member has decided step 7 in generation 3. */
    @ParameterizedTest
    @CsvSource({"6, 6", "5, 7", "5, 6"})
    void shouldNotCountAMemberThatCannotApplyTheStep(long decided, long prepared) {
        RecoveryPlan plan =
                RecoveryPlan.of(List.of(report(7, 7, 3, 0, 1), report(decided, prepared, 3, 1)), null, 0, BUCKETS);

        assertThat(plan.bucketsByMember()).containsExactly(bucketSet(0, 1), bucketSet());
    }

    @Test
    void shouldIgnoreDecisionsOfOtherStepsAndLetNobodyCatchUpWithoutOne() {
        StopReport loaded = new StopReport(7, 7, 3, 7, 3, bucketSet(0, 1), bucketSet(), 3, decision(5), List.of());

        RecoveryPlan plan = RecoveryPlan.of(List.of(loaded, report(6, 7, 0, 1)), decision(6), 2, BUCKETS);

        assertThat(plan)
                .isEqualTo(new RecoveryPlan(
                        7, 7, null, 0, List.of(bucketSet(0, 1), bucketSet()), ReasonCode.LAST_DECIDED.of(7)));
    }

    @Test
    void shouldRecoverTheInitialWeights() {
        assertThat(RecoveryPlan.of(List.of(report(0, 0, 0, 0, 1)), null, 0, BUCKETS))
                .isEqualTo(new RecoveryPlan(0, 0, null, 0, List.of(bucketSet(0, 1)), ReasonCode.LAST_DECIDED.of(0)));
    }

    @Test
    void shouldExplainAFailureWithTheNewestStepAndCreditNoMemberWithABucket() {
        RecoveryPlan plan = RecoveryPlan.of(List.of(report(4, 4, 3, 0), report(7, 7, 3, 1)), null, 0, BUCKETS);

        assertThat(plan)
                .isEqualTo(new RecoveryPlan(
                        -1, 0, null, 0, List.of(bucketSet(), bucketSet()), ReasonCode.BUCKET_LOST.of(0, 7)));
    }

    /** Nobody has bucket 2, so its holder loads it. */
    @Test
    void shouldNameOnlyTheHoldersThatCopyABucketFromAnotherMember() {
        List<Member> members = IntStream.range(0, 4)
                .mapToObj(slot -> new Member(new WorkerId("n", slot), 1))
                .toList();
        Generation next = new Generation(
                4, members, RankPlan.of(4, 4).ranges(), List.of(new int[] {0, 1}, new int[] {1, 3}, new int[] {2}));
        List<BitSet> held = List.of(bucketSet(0), bucketSet(1), bucketSet(), bucketSet());

        assertThat(new RecoveryPlan(7, 7, null, 0, held, Reason.NONE).membersNeedingCopies(next))
                .containsExactly(members.get(1), members.get(3));
    }
}
