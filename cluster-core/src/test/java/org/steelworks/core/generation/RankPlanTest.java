package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.time.Duration;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;

class RankPlanTest {
    private static String sizes(RankPlan plan) {
        return plan.ranges().stream().map(range -> "" + range.size()).collect(Collectors.joining(" "));
    }

    /** The cost of a plan is its largest range plus half a leaf for each subtree root. */
    @ParameterizedTest
    @CsvSource({
        "8, 1, 8, 1",
        "8, 2, 4 4, 2",
        "8, 8, 1 1 1 1 1 1 1 1, 8",
        // cost by split: (2, 3) is 3 + 3/2 = 4.5, (4, 1) is 4 + 2/2 = 5, and (3, 2) is 3 + 4/2 = 5
        "5, 2, 2 3, 3",
        // the last three leaves are one subtree
        "7, 2, 4 3, 2",
        "6, 3, 2 2 2, 3"
    })
    void shouldTradeRangeSizeAgainstCommunication(int leaves, int members, String sizes, int roots) {
        RankPlan plan = RankPlan.of(leaves, members);

        assertThat(sizes(plan)).isEqualTo(sizes);
        assertThat(plan.reason().english()).contains(roots + " subtree root");
        int next = 0;
        for (var range : plan.ranges()) {
            assertThat(range.from()).isEqualTo(next);
            next = range.to();
        }
        assertThat(next).isEqualTo(leaves);
    }

    /**
     * Ranges of 16, 24 and 24 leaves have 1, 2 and 2 roots and cost 24 + 5/2. Ranges of 21, 21 and 22 have eleven roots
     * and would cost 27.5.
     */
    @Test
    void shouldPreferAnUnevenSplitIfItCostsLess() {
        RankPlan plan = RankPlan.of(64, 3);
        LeafTree tree = new LeafTree(64);

        int maxRangeSize =
                plan.ranges().stream().mapToInt(LeafRange::size).max().orElseThrow();
        int roots = plan.ranges().stream()
                .mapToInt(range -> tree.roots(range).size())
                .sum();

        assertThat(maxRangeSize + roots / 2.0).isEqualTo(26.5);
    }

    /**
     * Splits 64 leaves over three machines with two members each. A maximum of 11 leaves per member needs machine
     * boundaries at 20 and 42 or at 22 and 44, with nine roots between machines, and costs 15.5. Boundaries at 16 and
     * 40 give five roots and at most 12 leaves per member, and cost 14.5.
     */
    @Test
    void shouldPartitionByMachineFirst() {
        RankPlan plan = RankPlan.of(64, Machines.even(3, 6));
        LeafTree tree = new LeafTree(64);

        int maxRangeSize =
                plan.ranges().stream().mapToInt(LeafRange::size).max().orElseThrow();
        int crossMachineRoots = 0;
        for (int machine = 0; machine < 3; machine++) {
            LeafRange first = plan.ranges().get(2 * machine);
            LeafRange second = plan.ranges().get(2 * machine + 1);
            assertThat(first.to()).isEqualTo(second.from());
            crossMachineRoots +=
                    tree.roots(new LeafRange(first.from(), second.to())).size();
        }

        assertThat(maxRangeSize + crossMachineRoots / 2.0).isEqualTo(12 + 5 / 2.0);
        assertThat(plan.reason().english()).contains("3 machines exchange 5 subtree roots");
    }

    @Test
    void shouldMatchTheFlatPlanForOneMachineOrOneMemberPerMachine() {
        assertThat(RankPlan.of(64, Machines.even(1, 3)).ranges())
                .isEqualTo(RankPlan.of(64, 3).ranges());
        assertThat(RankPlan.of(64, Machines.even(3, 3)).ranges())
                .isEqualTo(RankPlan.of(64, 3).ranges());
    }

    @Test
    void shouldRotateRanges() {
        RankPlan plan = RankPlan.of(64, 3);

        assertThat(plan.rotated(1).ranges())
                .containsExactly(
                        plan.ranges().get(1),
                        plan.ranges().get(2),
                        plan.ranges().get(0));
        assertThat(plan.rotated(3).ranges()).isEqualTo(plan.ranges());
    }

    @Test
    void shouldRejectZeroMembersOrMoreMembersThanLeaves() {
        assertThatThrownBy(() -> RankPlan.of(4, 5)).hasMessageContaining("work for 1 to 4 members, not 5");
        assertThatThrownBy(() -> RankPlan.of(4, 0)).hasMessageContaining("not 0");
    }

    /** Planning must be fast, because the generation waits for it. */
    @Test
    void shouldPartitionManyLeavesQuickly() {
        ThreadMXBean threads = ManagementFactory.getThreadMXBean();
        long beforeNs = threads.getCurrentThreadCpuTime();
        assertThat(sizes(RankPlan.of(1024, 8))).isEqualTo("128 128 128 128 128 128 128 128");
        assertThat(RankPlan.of(8192, Machines.even(512, 4096)).ranges()).hasSize(4096);
        assertThat(RankPlan.of(2048, Machines.even(7, 100)).ranges()).hasSize(100);
        assertThat(Duration.ofNanos(threads.getCurrentThreadCpuTime() - beforeNs))
                .as("CPU time")
                .isLessThan(Duration.ofSeconds(5));
    }
}
