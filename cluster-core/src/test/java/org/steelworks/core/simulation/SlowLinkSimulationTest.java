package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.simulation.SimWorld.MS;

import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.core.testkit.Faults;

/** Simulates one job with leaves of half a second, on hosts whose links become slow. All times are virtual. */
@Faults(40)
class SlowLinkSimulationTest {
    private static final int SCHEDULES = Integer.getInteger("steel.schedules", 20);

    /** Steps take several times as long, but no timeout expires. */
    private static final double SLOW = 1e8;

    /** An item takes longer than the timeout of a step. */
    private static final double CRAWL = 2e6;

    private enum Outcome {
        NAMED,
        REMOVED,
        REMOVED_WITH_THE_ONLY_COPY,
        BOTH_NAMED
    }

    static LongStream seeds() {
        return LongStream.range(0, 2);
    }

    /** @param hosts the host of each worker */
    private static SimWorld world(long seed, int steps, int replicas, int... hosts) {
        SimWorld world = new SimWorld(seed, false);
        world.leafNs = 500 * MS;
        world.minTickNs = 100 * MS;
        // Slow steps need a late limit for the end of the job, which is counted from the end of the faults.
        world.faultsEndNs = 100_000_000 * MS;
        world.chanceFactor = 1e-6;
        IntStream.of(hosts).forEach(host -> world.schedule(MS, world.addSlot(host)::boot));
        SimJob job = new SimJob(world, new SimValues(6, 6, steps, 10, steps, 0, false));
        job.minWorkers = Math.min(3, hosts.length);
        job.replicas = replicas;
        world.links.limit("none", SimLinks.USUAL_BITS);
        world.user.submit(job);
        return world;
    }

    private static void atStep(SimWorld world, int step, Runnable action) {
        world.when(() -> world.job().ledger.size() >= step, action);
    }

    private static List<String> hosts(SimWorld world) {
        return world.job().plan.generation().members().stream()
                .map(member -> member.worker().node())
                .distinct()
                .toList();
    }

    private static long[] timesOfSteps(SimWorld world, int... steps) {
        long[] timesNs = new long[steps.length];
        IntStream.range(0, steps.length).forEach(i -> atStep(world, steps[i], () -> timesNs[i] = world.now()));
        return timesNs;
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldNameTheMachineWithinTwentyStepsAndThenBeAsFastAsTheOthersAlone(long seed) {
        SimWorld alone = world(seed, 80, 2, 0, 1);
        SimWorld world = world(seed, 80, 2, 0, 1, 2);
        long[] aloneNs = timesOfSteps(alone, 45, 75);
        long[] afterNs = timesOfSteps(world, 45, 75);
        atStep(world, 10, () -> world.links.limit("host-2", SLOW));
        alone.run();
        world.run();

        assertThat(world.links.reported).containsOnlyKeys("host-2");
        RunNotice notice = world.links.reported.get("host-2");
        assertThat(notice.step()).isLessThanOrEqualTo(10 + 20);
        // A report may begin before the link became slow, and the two peers do not send exactly at the same time.
        assertThat(Double.parseDouble(notice.cause().arguments().get(1).toString()))
                .isBetween(50.0, 150.0);
        assertThat(hosts(world)).containsExactly("host-0", "host-1");
        assertThat((double) (afterNs[1] - afterNs[0]) / (aloneNs[1] - aloneNs[0]))
                .isLessThan(1.2);
        assertThat(world.job().events.reportedSlow).as("slow devices").isEmpty();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldNameNoLinkIfAllAreSlowOrADeviceIs(long seed) {
        SimWorld world = world(seed, 50, 2, 0, 1, 2);
        world.slowdown = 2;
        atStep(world, 25, () -> List.of("host-0", "host-1", "host-2").forEach(host -> world.links.limit(host, SLOW)));
        world.run();

        assertThat(world.links.reported).isEmpty();
        assertThat(world.job().events.reportedSlow).containsOnlyKeys("host-0/w0");
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldNameBothOfTwoMachinesAndKeepTheLargerOne(long seed) {
        SimWorld world = world(seed, 60, 2, 0, 1, 1);
        atStep(world, 20, () -> world.links.limit("host-0", SLOW));
        world.run();

        assertThat(world.links.reported).containsOnlyKeys("host-0", "host-1");
        assertThat(hosts(world)).containsExactly("host-1");
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldKeepANamedMachineIfTheRunIsFasterWithIt(long seed) {
        SimWorld world = world(seed, 50, 2, 0, 1, 2, 2, 2, 2);
        atStep(world, 15, () -> world.links.limit("host-2", 6e8));
        world.run();

        assertThat(world.links.reported).containsOnlyKeys("host-2");
        assertThat(world.links.removalsNs).isEmpty();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldNotTakeAnotherWorkerOfTheSlowMachine(long seed) {
        SimWorld world = world(seed, 100, 2, 0, 1, 2);
        world.job().maxWorkers = 3;
        atStep(world, 5, () -> world.addSlot(2).boot());
        atStep(world, 10, () -> world.links.limit("host-2", SLOW));
        world.when(
                () -> !world.links.removalsNs.isEmpty() && hosts(world).size() == 2,
                () -> world.when(() -> hosts(world).size() == 3, () -> {
                    throw new AssertionError("the machine returns at once");
                }));
        world.run();

        assertThat(world.links.removalsNs).hasSize(1);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void shouldLoseNoStepWhenALinkCrawls(int replicas) {
        SimWorld world = world(replicas, 60, replicas, 0, 1, 2);
        atStep(world, 10, () -> world.links.limit("host-2", CRAWL));
        world.run();

        assertThat(world.times(Situation.CHECKPOINT_FALLBACK)).isZero();
        assertThat(hosts(world)).containsExactly("host-0", "host-1");
    }

    /** The link is fast whenever the machine returns, and fails again once the run has seen that. */
    @ParameterizedTest
    @ValueSource(doubles = {SLOW, CRAWL})
    void shouldTryAFlappingLinkAtGrowingIntervals(double bits) {
        SimWorld world = world(0, bits == SLOW ? 1200 : 150, 2, 0, 1, 2);
        flap(world, bits);
        world.run();

        List<Long> removalsNs = world.links.removalsNs;
        assertThat(removalsNs).hasSizeBetween(bits == SLOW ? 3 : 1, 4);
        for (int i = 2; i < removalsNs.size(); i++) {
            // The rests double, and each trial takes the same time.
            assertThat(removalsNs.get(i) - removalsNs.get(i - 1))
                    .isGreaterThan((removalsNs.get(i - 1) - removalsNs.get(i - 2)) * 3 / 2);
        }
        assertThat(world.job().events.expelledSlots).hasSizeLessThanOrEqualTo(bits == SLOW ? 0 : 1);
    }

    private static void flap(SimWorld world, double bits) {
        world.when(
                () -> world.job().plan != null && hosts(world).size() == 3,
                () -> atStep(world, world.job().ledger.size() + 24, () -> {
                    world.links.limit("host-2", bits);
                    world.when(() -> hosts(world).size() < 3, () -> {
                        world.links.limit("host-2", SimLinks.USUAL_BITS);
                        flap(world, bits);
                    });
                }));
    }

    @Test
    void shouldLoseNothingAndRegroupRarelyWhileALinkChangesAtRandom() {
        SimCoverage coverage = new SimCoverage();
        for (long seed : SimCoverage.seeds(SCHEDULES)) {
            SplittableRandom random = new SplittableRandom(~seed);
            int hosts = 2 + random.nextInt(3);
            int workers = hosts + random.nextInt(3);
            int replicas = 1 + random.nextInt(2);
            SimWorld world = world(
                    seed,
                    200,
                    replicas,
                    IntStream.range(0, workers).map(slot -> slot % hosts).toArray());
            world.job().minWorkers = workers;
            String host = "host-" + random.nextInt(hosts);
            double bits = CRAWL * Math.pow(200, random.nextDouble());
            atStep(world, 20, () -> alternate(world, host, bits, SimLinks.USUAL_BITS, 1000 + random.nextInt(300_000)));
            world.run();

            assertThat(world.times(Situation.CHECKPOINT_FALLBACK))
                    .as("rollbacks of seed %s", seed)
                    .isZero();
            // Rests of 100, 200 and 400 slow steps leave room for no more. A removal and a return take up to eight
            // generations.
            int removals = world.links.removalsNs.size();
            assertThat(removals).as("removals of seed %s", seed).isLessThanOrEqualTo(3);
            assertThat(world.job().generations)
                    .as("generations of seed %s", seed)
                    .isLessThanOrEqualTo(8 * (1 + removals));
            coverage.add(Outcome.NAMED, world.links.reported.containsKey(host) ? 1 : 0);
            coverage.add(Outcome.BOTH_NAMED, world.links.reported.size() / 2);
            coverage.add(Outcome.REMOVED, Math.min(1, removals));

            coverage.add(Outcome.REMOVED_WITH_THE_ONLY_COPY, replicas == 1 ? removals : 0);
        }
        coverage.assertMoreThan(SCHEDULES / 40, Outcome.values());
    }

    private static void alternate(SimWorld world, String host, double bits, double nextBits, int withinMs) {
        world.links.limit(host, bits);
        world.schedule(
                MS + world.random.nextInt(withinMs) * MS, () -> alternate(world, host, nextBits, bits, withinMs));
    }
}
