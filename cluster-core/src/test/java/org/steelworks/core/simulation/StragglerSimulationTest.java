package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.testkit.Faults;

/** Simulates four workers with leaves of one second, of which the first becomes slow. All times are virtual. */
@Faults(21)
class StragglerSimulationTest {
    static Stream<SimWorld> worlds() {
        return LongStream.range(0, 1000)
                .mapToObj(seed -> SimSchedules.withFixedWorkers(seed, false))
                .filter(world ->
                        world.slots.size() == 4 && world.job().devices.settings.every() <= ClusterSpec.AUDIT_AUTO)
                .limit(4);
    }

    @ParameterizedTest
    @MethodSource("worlds")
    void shouldNameAWorkerThatTakesHalfAsLongAgainWithinTwentySteps(SimWorld world) {
        useTimedLeaves(world, 4, 40);
        atStep(world, 9, () -> world.slowdown = 1.5);
        world.run();
        assertThat(world.job().events.reportedSlow)
                .containsOnlyKeys(world.slots.get(0).id.toString());
        assertThat(world.job().events.reportedSlow.values()).allMatch(step -> step <= 9 + 20);
        assertThat(world.job().generations)
                .as("with one leaf each, no other plan is faster")
                .isOne();
    }

    @ParameterizedTest
    @MethodSource("worlds")
    void shouldMoveWorkFromASlowWorkerAndGiveItBack(SimWorld world) {
        useTimedLeaves(world, 32, 70);
        Map<Integer, Long> reachedNs = new HashMap<>();
        List.of(2, 10, 32, 40).forEach(step -> atStep(world, step, () -> reachedNs.put(step, world.now())));
        atStep(world, 10, () -> world.slowdown = 3);
        atStep(world, 40, () -> world.slowdown = 1);
        world.run();
        assertThat((double) (reachedNs.get(40) - reachedNs.get(32)) / (reachedNs.get(10) - reachedNs.get(2)))
                .isBetween(1.0, 1.35);
        assertThat(world.job().plan.generation().ranges()).map(LeafRange::size).containsExactly(8, 8, 8, 8);
        assertThat(world.job().generations)
                .as("the work may return in two parts")
                .isBetween(3, 4);
    }

    @ParameterizedTest
    @MethodSource("worlds")
    void shouldRemoveAWorkerForWhichOneLeafIsTooMuchWithoutExcludingIt(SimWorld world) {
        useTimedLeaves(world, 4, 330);
        world.slowdown = 5;
        world.when(
                () -> world.job().plan != null
                        && world.job().plan.generation().members().size() == 3,
                () -> world.slowdown = 1);
        world.run();
        assertThat(world.slowdown).as("the worker was removed").isOne();
        assertThat(world.job().plan.generation().members()).hasSize(4);
        assertThat(world.job().devices.record.faulty()).isEmpty();
        assertThat(world.job().devices.record.unverified()).isEmpty();
    }

    private static void atStep(SimWorld world, int step, Runnable action) {
        world.when(() -> world.job().ledger.size() >= step, action);
    }

    private static void useTimedLeaves(SimWorld world, int leaves, int steps) {
        world.leafNs = 1000 * MS;
        world.job().reference = new SimValues(leaves, 4, steps, 10, steps, 0, false);
    }
}
