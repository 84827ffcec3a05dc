package org.steelworks.core.run.balance;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.LeafEffort;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.testkit.Faults;

@Faults(21)
class StragglerRuleTest {
    private static final long MS = 1_000_000;
    private static final List<WorkerId> WORKERS =
            List.of(new WorkerId("n", 0), new WorkerId("n", 1), new WorkerId("n", 2));

    private final StragglerRule<WorkerId> rule = new StragglerRule<>();

    private List<WorkerId> report(long ms, int leaves) {
        LeafEffort usual = new LeafEffort(400 * MS, 4, 0, 0, 0, 0);
        return rule.onReports(WORKERS, List.of(usual, usual, new LeafEffort(ms * MS, leaves, 0, 0, 0, 0)), 1);
    }

    @Test
    void shouldReportAStragglerAndItsRecoveryAfterThreeReportsEach() {
        assertThat(LongStream.of(500, 500, 500, 500, 400, 400, 400)
                        .mapToObj(ms -> report(ms, 4).size()))
                .containsExactly(0, 0, 1, 0, 0, 0, 1);
    }

    @Test
    void shouldCompareTheTimePerLeaf() {
        IntStream.range(0, 3).forEach(round -> report(800, 8));
        assertThat(rule.slowdowns()).isEmpty();
        IntStream.range(0, 3).forEach(round -> report(300, 1));
        assertThat(rule.slowdowns()).isEqualTo(Map.of(WORKERS.get(2), 3.0));
    }

    @Test
    void shouldIgnoreSinglePausesAndSmallSlowdowns() {
        assertThat(LongStream.of(9000, 9000, 490, 490, 490, 9000).mapToObj(ms -> report(ms, 4)))
                .allMatch(List::isEmpty);
    }

    @Test
    void shouldNotBlameAWorkerForItsLongRows() {
        SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 2000; round++) {
            List<LeafEffort> efforts = random.longs(3, 10, 2000)
                    .mapToObj(length -> new LeafEffort(
                            (20 + length + length * length / 500) * MS, 1, length, length * length, 0, 0))
                    .toList();
            assertThat(rule.onReports(WORKERS, efforts, 1)).isEmpty();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "24, 10, 11, 8, NEW_RANGES, true",
        "5, 5, 2, 1, REMOVE, false",
        "1.5, 1.5, 2, 1, NONE, true",
        "130, 101, 102, 100, NEW_RANGES, false",
        "24, Infinity, Infinity, 8, NONE, true",
        "0.04, 0.02, 0.01, 0.01, NONE, false"
    })
    void shouldChooseTheFastestRemedy(
            double current,
            double uneven,
            double without,
            double spare,
            BalanceRule.Change change,
            boolean wantsSpare) {
        assertThat(BalanceRule.decide(current, uneven, without, spare)).isEqualTo(new BalanceRule(change, wantsSpare));
    }
}
