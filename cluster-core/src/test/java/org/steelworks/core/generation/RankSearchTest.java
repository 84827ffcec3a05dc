package org.steelworks.core.generation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.reason.Reason;

/** Plans with memory limits and measured speeds. */
class RankSearchTest {
    private static final long SEED = Long.getLong("steel.seed", 1);
    /** The fp32 gradient of 8.03 billion parameters. */
    private static final long GRADIENT = 32_120_000_000L;

    private static WorkerMemory roomFor(int gradients) {
        return new WorkerMemory(gradients * GRADIENT, GRADIENT, 0, 0, 0, 0, Integer.MAX_VALUE);
    }

    private static RankPlan onSevenMachines(WorkerMemory memory, double leafSeconds) {
        return RankPlan.of(RankInputs.uniform(512, Machines.even(7, 56), 2, memory, leafSeconds));
    }

    private static int mostRootsOnAMachine(RankPlan plan) {
        List<Integer> machines = ExchangePlan.roots(new LeafTree(plan.inputs().leaves()), plan.ranges()).stream()
                .map(root -> plan.inputs().machines().of(root.from()))
                .toList();
        return machines.stream()
                .mapToInt(machine -> Collections.frequency(machines, machine))
                .max()
                .orElseThrow();
    }

    private static RankInputs withSpeeds(int leaves, Double... seconds) {
        WorkerMemory memory = new WorkerMemory(0, 40_000_000, 0, 0, 0, 0, 0);
        return new RankInputs(
                leaves,
                Machines.even(1, seconds.length),
                2,
                Collections.nCopies(seconds.length, memory),
                List.of(seconds));
    }

    @Test
    void shouldStayWithinMemoryAfterTheLossOfAMachine() {
        RankPlan ample = onSevenMachines(roomFor(100), 0);
        RankPlan medium = onSevenMachines(roomFor(18), 0);
        RankPlan tight = onSevenMachines(roomFor(10), 0);

        assertThat(ample.ranges())
                .isEqualTo(RankPlan.of(512, Machines.even(7, 56)).ranges());
        assertThat(mostRootsOnAMachine(ample)).as("642 GB").isEqualTo(20);
        assertThat(mostRootsOnAMachine(tight)).as("257 GB").isEqualTo(8);
        assertThat(List.of(ample, medium, tight))
                .allMatch(RankPlan::fits)
                .extracting(RankPlan::maxLeaves)
                .containsExactly(10, 12, 16);
    }

    @Test
    void shouldReturnTheSmallestPlanIfNoneFits() {
        RankPlan plan = onSevenMachines(roomFor(5), 0);

        assertThat(plan.fits()).isFalse();
        // eight roots, and six sevenths of a gradient each for the relays' sums and the other machines' roots
        assertThat(plan.fullestMachine().neededBytes()).isEqualTo(Math.round(GRADIENT * (8 + 12.0 / 7)));
        assertThat(plan.maxLeaves()).isEqualTo(16);
    }

    @Test
    void shouldNotSlowDownForANegligibleSaving() {
        WorkerMemory smallAdapter = new WorkerMemory(8L << 30, 1 << 20, 4L << 30, 0, 0, 0, 0);

        RankPlan plan = RankPlan.of(RankInputs.uniform(64, Machines.even(1, 4), 2, smallAdapter, 0));

        assertThat(plan.fits()).isFalse();
        assertThat(plan.maxLeaves()).isEqualTo(16);
    }

    /** A root takes 22 s on the link. */
    @Test
    void shouldPriceRootsInSeconds() {
        assertThat(onSevenMachines(roomFor(100), 1).maxLeaves()).isEqualTo(16);
        assertThat(onSevenMachines(roomFor(100), 100).maxLeaves()).isEqualTo(10);
    }

    @Test
    void shouldGiveASlowMemberFewerLeaves() {
        RankPlan even = RankPlan.of(withSpeeds(32, 0.1, 0.1, 0.1, 0.1));
        for (int slow = 0; slow < 4; slow++) {
            Double[] seconds = {0.1, 0.1, 0.1, 0.1};
            seconds[slow] = 0.3;
            RankInputs inputs = withSpeeds(32, seconds);

            RankPlan plan = RankPlan.of(inputs);

            assertThat(plan.ranges().get(slow).size()).isBetween(2, 3);
            assertThat(plan.maxLeaves()).isEqualTo(10);
            assertThat(plan.seconds()).isBetween(1.0, 1.35 * even.seconds());
            // eight slow leaves, and 8 ms for a root
            assertThat(RankPlan.seconds(inputs, even.ranges())).isBetween(2.407, 2.409);
            assertThat(plan.rotated(1).seconds()).isGreaterThan(2.7);
        }
    }

    @Test
    void shouldHandleMissingAndExtremeSpeeds() {
        assertThat(RankPlan.of(32, 4).seconds()).isNaN();
        assertThat(RankPlan.of(withSpeeds(32, 2.0, 0.0, Double.NaN, 2.0)).maxLeaves())
                .isEqualTo(8);
        assertThat(RankPlan.of(withSpeeds(32, 1e6, 1e-6)).ranges())
                .containsExactly(new LeafRange(0, 1), new LeafRange(1, 32));
        assertThatThrownBy(() -> new RankInputs(8, Machines.even(1, 2), 1, List.of(), List.of()))
                .hasMessageContaining("each of 2 members");
    }

    /** The search is a heuristic, so a few cases may miss the optimum. */
    @Test
    void shouldComeCloseToTheBestOfAllPartitions() {
        Random random = new Random(SEED);
        int misses = 0;
        for (int round = 0; round < 200; round++) {
            int members = random.nextInt(1, 5);
            Machines machines = Machines.even(random.nextInt(members) + 1, members);
            List<WorkerMemory> memory = Stream.generate(() -> new WorkerMemory(
                            random.nextInt(3, 10) * 200_000_000L, 200_000_000, 0, 0, 0, 0, 8 * random.nextInt(2)))
                    .limit(members)
                    .toList();
            RankInputs inputs = new RankInputs(
                    random.nextInt(members, 20),
                    machines,
                    1,
                    memory,
                    random.doubles(members, 1, 2).boxed().toList());

            RankPlan plan = RankPlan.of(inputs);

            assertCoversEveryLeaf(plan);
            double seconds = plan.fits() ? plan.seconds() : Double.POSITIVE_INFINITY;
            misses += seconds > 1.1 * fastestThatFits(inputs, List.of(), 0) ? 1 : 0;
        }
        assertThat(misses).as("seed %d", SEED).isLessThanOrEqualTo(4);
    }

    private static double fastestThatFits(RankInputs inputs, List<LeafRange> ranges, int from) {
        double best = Double.POSITIVE_INFINITY;
        if (ranges.size() == inputs.machines().memberCount()) {
            RankPlan plan = new RankPlan(inputs, ranges, Reason.NONE);
            return from == inputs.leaves() && plan.fits() ? plan.seconds() : best;
        }
        for (int to = from + 1; to <= inputs.leaves(); to++) {
            List<LeafRange> longer = new ArrayList<>(ranges);
            longer.add(new LeafRange(from, to));
            best = Math.min(best, fastestThatFits(inputs, longer, to));
        }
        return best;
    }

    private static void assertCoversEveryLeaf(RankPlan plan) {
        assertThat(plan.ranges()).hasSize(plan.inputs().machines().memberCount());
        int next = 0;
        for (LeafRange range : plan.ranges()) {
            assertThat(range.from()).isEqualTo(next).isLessThan(range.to());
            next = range.to();
        }
        assertThat(next).isEqualTo(plan.inputs().leaves());
    }

    @Test
    void shouldPlanLargeRunsQuickly() {
        long beforeNs = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        for (int machines : new int[] {127, 128}) {
            int members = 8 * machines;
            List<Double> seconds =
                    new Random(SEED).doubles(members, 100, 110).boxed().toList();
            for (int room : new int[] {5, 10}) {
                RankPlan plan = RankPlan.of(new RankInputs(
                        4096,
                        Machines.even(machines, members),
                        2,
                        Collections.nCopies(members, roomFor(room)),
                        seconds));

                assertCoversEveryLeaf(plan);
                assertThat(plan.fits()).isEqualTo(room == 10);
            }
        }
        assertThat(Duration.ofNanos(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - beforeNs))
                .as("CPU time")
                .isLessThan(Duration.ofSeconds(10));
    }
}
