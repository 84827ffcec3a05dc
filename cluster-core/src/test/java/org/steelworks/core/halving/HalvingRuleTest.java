package org.steelworks.core.halving;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.JobId;
import org.steelworks.core.reason.ReasonCode;

class HalvingRuleTest {
    private final Map<JobId, Contender> jobs = new LinkedHashMap<>();

    private static JobId id(int index) {
        return new JobId("sft-" + index);
    }

    /** Submits points that have reached the first round with these losses. */
    private void sweep(int factor, int seeds, double... losses) {
        for (int i = 0; i < losses.length; i++) {
            SweepPoint point = new SweepPoint("k", factor, i, losses.length, i / seeds, losses.length / seeds);
            jobs.put(id(i), Contender.of(point).scored(Contender.cost(losses[i], false)));
        }
    }

    private void change(int index, UnaryOperator<Contender> change) {
        jobs.compute(id(index), (id, contender) -> change.apply(contender));
    }

    private HalvingRule.Decision decide() {
        return HalvingRule.decide(jobs, List.of());
    }

    private List<JobId> kept() {
        Map<JobId, HalvingRule.Verdict> verdicts = decide().verdicts();
        return verdicts.keySet().stream()
                .filter(id -> requireNonNull(verdicts.get(id)).kept())
                .toList();
    }

    @Test
    void shouldKeepTheBestShareUntilOneSettingHasWon() {
        sweep(3, 1, 4, 1, 3, 2);
        assertThat(kept()).containsExactly(id(1), id(3));
        assertThat(requireNonNull(decide().verdicts().get(id(2))).reason())
                .hasToString("dropped in round 1 of 2: its setting ranked 3 of 4, and the sweep kept 2");
        decide().verdicts()
                .forEach((id, verdict) ->
                        jobs.put(id, requireNonNull(jobs.get(id)).judged(verdict.kept())));
        assertThat(requireNonNull(jobs.get(id(1))).haltStep(100)).isEqualTo(31);
        assertThat(requireNonNull(jobs.get(id(0))).haltStep(100)).isEqualTo(100);

        change(1, point -> point.scored(0.9));
        assertThat(decide())
                .isEqualTo(new HalvingRule.Decision(Map.of(), Map.of(id(1), ReasonCode.HALVING_WAITS.of(1))));
        change(3, point -> point.scored(0.8));
        assertThat(kept()).containsExactly(id(3));
        assertThat(HalvingRule.droppedIn(
                        requireNonNull(decide().verdicts().get(id(1))).reason()))
                .isEqualTo(2);
        assertThat(HalvingRule.droppedIn(
                        requireNonNull(decide().verdicts().get(id(3))).reason()))
                .isNull();
        assertThat(requireNonNull(jobs.get(id(3))).judged(true).haltStep(100)).isEqualTo(100);
    }

    @Test
    void shouldJudgeSeedsByTheirMean() {
        sweep(2, 2, 1, 9, 4, 5);
        assertThat(kept()).containsExactly(id(2), id(3));
        change(1, Contender::left);
        assertThat(kept()).containsExactly(id(0));
    }

    @Test
    void shouldKeepTheEarlierSettingInATie() {
        sweep(3, 1, 2, 0.0, -0.0);
        assertThat(kept()).containsExactly(id(1));
    }

    @Test
    void shouldPreferAHigherReward() {
        assertThat(Contender.cost(0.9, true)).isLessThan(Contender.cost(0.1, true));
        assertThat(Contender.cost(Double.POSITIVE_INFINITY, true)).isGreaterThan(Contender.cost(-1e300, true));
    }

    @Test
    void shouldRankASettingWithAFailureOrNanLast() {
        sweep(3, 2, 1, Double.NaN, 2, 2, 8, 9);
        change(2, point -> Contender.of(point.point()).failed());
        assertThat(kept()).containsExactly(id(4), id(5));
        assertThat(decide().verdicts()).doesNotContainKey(id(2)).hasSize(5);
    }

    @Test
    void shouldKeepTheBestFlawedSettingIfAllAreFlawed() {
        sweep(3, 2, Double.NaN, Double.NaN, Double.NaN, 3, 2, Double.NaN);
        assertThat(kept()).containsExactly(id(4), id(5));
    }

    @Test
    void shouldCountAFailedPointButNoneThatHasLeft() {
        sweep(2, 1, 1, 2, 3);
        change(2, point -> Contender.of(point.point()).failed());
        assertThat(kept()).containsExactly(id(0), id(1));
        change(2, point -> Contender.of(point.point()).left());
        assertThat(kept()).containsExactly(id(0));
    }

    @Test
    void shouldWaitForAPointThatWasNeverSubmitted() {
        sweep(2, 1, 2, 1, 0);
        SweepPoint last = requireNonNull(jobs.remove(id(2))).point();
        assertThat(decide().verdicts()).isEmpty();
        assertThat(decide().waits().get(id(0))).isEqualTo(ReasonCode.HALVING_INCOMPLETE.of(1, "k"));
        assertThat(requireNonNull(HalvingRule.decide(jobs, List.of(last))
                                .verdicts()
                                .get(id(1)))
                        .kept())
                .isTrue();
    }

    @Test
    void shouldRepeatTheVerdictsThatARecoveredJournalLacks() {
        sweep(2, 1, 1, 2, 3, 4);
        Map<JobId, HalvingRule.Verdict> all = decide().verdicts();
        change(0, point -> point.judged(true).scored(0.5));
        change(3, point -> point.judged(false).left());
        assertThat(decide().verdicts()).isEqualTo(Map.of(id(1), all.get(id(1)), id(2), all.get(id(2))));
        assertThat(decide().waits()).containsOnlyKeys(id(0));
    }
}
