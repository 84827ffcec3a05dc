package org.steelworks.core.run.machine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.run.machine.RunNotice.Type;
import org.steelworks.core.run.machine.WorkBalance.Rebalance;

/** The thresholds and choices come from "Slow workers" in docs/reference/faulty-devices.md. */
class WorkBalanceTest extends WorkBalanceFixture {
    /** Decimal seconds have no exact binary form. */
    private static final double ROUNDING = 1e-12;

    private static final String[] THREE = {"a/w0", "a/w1", "a/w2"};
    private static final WorkerId SLOW = worker("a/w2");
    private static final Rebalance WORK_MOVED = new Rebalance(ReasonCode.WORK_MOVED.of(), List.of());
    private static final Rebalance WORK_RETURNED = new Rebalance(ReasonCode.WORK_RETURNED.of(), List.of());
    private static final Rebalance REMOVED =
            new Rebalance(ReasonCode.STRAGGLER_REMOVED.of(), GenerationPlanBuilder.members("a/w2"));

    private Optional<Rebalance> trainWithStraggler(long stragglerLeafMs) {
        leafMs.put("a/w2", stragglerLeafMs);
        begin(THREE);
        return train(12);
    }

    @Test
    void shouldChangeNothingForEqualWorkers() {
        assertThat(begin(THREE)).containsExactly(4, 4, 4);

        assertThat(train(40)).isEmpty();

        assertThat(effects.events).isEmpty();
        assertThat(balance.replaceable()).isEmpty();
        assertThat(balance.startRest(SLOW, SECOND)).isZero();
    }

    @Test
    void shouldNotRegroupOnlyBecauseTheFirstMeasurementsAllowOtherRanges() {
        List<Integer> unmeasured = begin("a/w0", "b/w0", "c/w0", "c/w1");

        assertThat(train(12)).isEmpty();

        assertThat(begin("a/w0", "b/w0", "c/w0", "c/w1")).isNotEqualTo(unmeasured);
    }

    @Test
    void shouldSplitEachMembersStepUntilTheGenerationEnds() {
        leafMs.putAll(Map.of("a/w0", 110L, "a/w2", 90L));
        waitMs = 140;
        begin(THREE);

        train(4);

        assertThat(balance.usualLeafSeconds()).isCloseTo(0.1, within(ROUNDING));
        assertThat(balance.times())
                .containsExactly(
                        new WorkerTime("a/w0", 4, 0.44, 0.1, 0.06, false),
                        new WorkerTime("a/w1", 4, 0.4, 0.1, 0.1, false),
                        new WorkerTime("a/w2", 4, 0.36, 0.1, 0.14, false));
        begin(THREE);
        assertThat(balance.times()).isEmpty();
    }

    @Test
    void shouldTakeTheFasterOfTwoWorkersAsUsual() {
        leafMs.put("a/w0", 110L);
        begin("a/w0", "a/w1");

        train(4);

        assertThat(balance.usualLeafSeconds()).isCloseTo(0.1, within(ROUNDING));
    }

    @Test
    void shouldUseOnlyCompleteReportsOfTheSameStepsAndEachOnlyOnce() {
        leafMs.put("a/w1", 1000L);
        begin("a/w0", "a/w1");
        step = 4;
        reportOf(0);
        step = 8;
        reportOf(1);
        step = 4;
        reportOf(0);
        assertThat(balance.times()).isEmpty();

        step = 8;
        List.of(0, 0, 1, 1).forEach(this::reportOf);

        assertThat(balance.times()).hasSize(2);
        assertThat(effects.events).isEmpty();
    }

    @Test
    void shouldMeasureStepsThatAreComputedAgain() {
        begin(THREE);
        train(40);
        step = 0;
        begin(THREE);

        train(4);

        assertThat(balance.times()).hasSize(3);
    }

    @Test
    void shouldGiveAStragglerFewerLeavesAndWantASpare() {
        assertThat(trainWithStraggler(200)).contains(WORK_MOVED);

        Reason slow = ReasonCode.SLOW_LEAVES.of("2.00");
        assertThat(effects.events).containsExactly(event(Type.SLOW, "a/w2", slow));
        assertThat(balance.times()).extracting(WorkerTime::slow).containsExactly(false, false, true);
        assertThat(balance.replaceable()).contains(generations.members().get(2));
        effects.clear();
        assertThat(begin(THREE)).containsExactly(5, 5, 2);
        assertThat(effects.events).containsExactly(event(Type.SLOW, "a/w2", slow));
        assertThat(train(24)).isEmpty();
        assertThat(balance.times()).extracting(WorkerTime::leaves).containsExactly(5, 5, 2);
    }

    @Test
    void shouldReturnTheLeavesAfterTwelveSteadySteps() {
        trainWithStraggler(200);
        begin(THREE);
        leafMs.clear();

        assertThat(train(12)).contains(WORK_RETURNED);

        assertThat(effects.events).endsWith(event(Type.STEADY, "a/w2", ReasonCode.STEADY.of()));
        assertThat(balance.replaceable()).isEmpty();
        assertThat(begin(THREE)).containsExactly(4, 4, 4);
    }

    @Test
    void shouldOnlyWantASpareForTheSlowestWorkerIfNothingElseIsFaster() {
        balance = balance(5);
        usualLeafMs = 1000;
        leafMs.putAll(Map.of("a/w1", 1300L, "a/w3", 1500L));
        String[] five = {"a/w0", "a/w1", "a/w2", "a/w3", "a/w4"};
        begin(five);

        assertThat(train(12)).isEmpty();

        assertThat(balance.replaceable()).contains(generations.members().get(3));
        begin(five);
        leafMs.clear();
        assertThat(train(12)).as("no leaves have moved").isEmpty();
    }

    @Test
    void shouldContinueWithoutAVerySlowWorkerAndTryItAgainAfterGrowingRests() {
        assertThat(trainWithStraggler(1000)).contains(REMOVED);
        assertThat(balance.replaceable()).isEmpty();
        // A slow step takes 4.1 s.
        assertThat(balance.startRest(SLOW, SECOND)).isEqualTo(410 * SECOND);
        effects.clear();
        begin("a/w0", "a/w1");
        assertThat(effects.events).containsExactly(event(Type.SLOW, "a/w2", ReasonCode.SLOW_LEAVES.of("10.00")));
        train(12);

        assertThat(begin(THREE).get(2)).isOne();

        assertThat(train(12)).contains(REMOVED);
        assertThat(balance.startRest(SLOW, SECOND)).isEqualTo(820 * SECOND);
    }

    @Test
    void shouldShortenTheRestAgainAfter3200SteadySteps() {
        trainWithStraggler(1000);
        balance.startRest(SLOW, SECOND);
        leafMs.clear();
        begin(THREE);
        train(12);
        step += 3200;

        trainWithStraggler(1000);

        assertThat(balance.startRest(SLOW, SECOND)).isEqualTo(410 * SECOND);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldEndTheAlertOfAWorkerThatIsReplacedOrHasLeftWithoutARest(boolean replaced) {
        trainWithStraggler(1000);
        effects.clear();

        if (replaced) {
            balance.startRest(SLOW, SECOND);
            begin("a/w0", "a/w1", "a/w3");
        } else {
            begin("a/w0", "a/w1");
        }

        assertThat(effects.events).isEmpty();
        assertThat(begin(THREE)).containsExactly(4, 4, 4);
    }

    @Test
    void shouldNeverRemoveTheOnlyWorker() {
        trainWithStraggler(200);

        begin("a/w2");

        assertThat(train(12)).isEmpty();
    }

    @Test
    void shouldKeepAStragglerWhoseMemoryTheRunNeeds() {
        // A replica takes 15 GB, and each machine has 12 GB. Two replicas fit on three machines, but not on two.
        String[] machines = {"a/w0", "b/w0", "c/w0"};
        for (String name : machines) {
            balance.onOffered(worker(name), new WorkerMemory(12_000_000_000L, 0, 0, 0, 15_000_000_000L, 0, 0));
        }
        leafMs.put("c/w0", 1000L);
        begin(machines);

        assertThat(train(12)).contains(WORK_MOVED);
    }

    @ParameterizedTest
    @CsvSource({"5, 10, true", "4, 8, false"})
    void shouldReturnLeavesThatAnEarlierCoordinatorHasMoved(int first, int second, boolean uneven) {
        generations.recover(new GenerationPlanBuilder(GenerationPlanBuilder.members(THREE))
                .ranges(List.of(new LeafRange(first, second), new LeafRange(0, first), new LeafRange(second, 12)))
                .build());

        balance.recover();

        assertThat(train(4)).isEqualTo(uneven ? Optional.of(WORK_RETURNED) : Optional.empty());
    }
}
