package org.steelworks.core.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.device.DeviceKind;
import org.steelworks.core.schedule.SimulatedCluster.SimulatedJob;

/** {@link SimulatedCluster} checks after every decision that no worker is granted twice. */
class SharingSimulationTest {
    private static final Demand.Owner ADA = new Demand.Owner("ada", 0);

    @Test
    void shouldNotLetLaterJobsDelayTheFirstWaitingJobByMoreThanOneSave() {
        long first = Long.getLong("steel.seed", 1);
        int pauses = 0;
        for (long seed = first; seed < first + Integer.getInteger("steel.schedules", 200); seed++) {
            try {
                pauses += simulate(new SplittableRandom(seed));
            } catch (AssertionError e) {
                throw new AssertionError("-Dsteel.seed=" + seed + ": " + e.getMessage(), e);
            }
        }
        assertThat(pauses).isPositive();
    }

    @Test
    void shouldDelayTheFirstJobByOneSaveIfALaterJobPausesTheRunThatShrinksForIt() {
        assertThat(simulate(new SplittableRandom(77_738_090))).isPositive();
    }

    private static int simulate(SplittableRandom random) {
        int workers = random.nextInt(2, 17);
        int gpus = random.nextBoolean() ? 0 : random.nextInt(1, workers + 1);
        SimulatedCluster cluster =
                new SimulatedCluster(Policy.SHARE, SimulatedCluster.capacity(workers, gpus, random.nextInt(2, 9)));
        List<Demand.Owner> owners = List.of(ADA, new Demand.Owner("bob", 0), new Demand.Owner("eve", workers / 2));
        Map<SimulatedJob, Long> firstSince = new HashMap<>();
        SimulatedJob watched = null;
        long couldStartSince = 0;
        for (int tick = 0; tick < 300 || !cluster.jobs.isEmpty(); tick++) {
            assertThat(tick).as("every job ends").isLessThan(20_000);
            if (tick < 300 && random.nextInt(10) == 0) {
                Demand.Owner owner = owners.get(random.nextInt(owners.size()));
                boolean gpu = gpus > 0 && random.nextBoolean();
                int most = Math.min(gpu ? gpus : workers, owner.quota() == 0 ? workers : owner.quota());
                int min = random.nextInt(random.nextBoolean() ? 2 : most + 1);
                cluster.submit(
                        owner,
                        random.nextInt(6) / 4,
                        new Demand.Size(
                                min,
                                min == 0 ? 0 : random.nextInt(min, workers + 1),
                                gpu ? DeviceKind.ANY_GPU : DeviceKind.ANY,
                                true),
                        random.nextInt(10) == 0,
                        (min + 1) * random.nextLong(10, 400));
            }
            if (random.nextInt(40) == 0) {
                cluster.failOver();
                // The save that the failover interrupted starts again.
                couldStartSince = cluster.now;
            }
            cluster.tick();
            firstSince.keySet().removeIf(job -> job.running);
            cluster.jobs.stream()
                    .filter(job -> job.place != Demand.NO_PLACE)
                    .forEach(job -> firstSince.putIfAbsent(job, cluster.now));
            SimulatedJob head = cluster.jobs.stream()
                    .filter(job -> !job.running)
                    .min(Comparator.<SimulatedJob>comparingInt(job -> -job.submission.priority())
                            .thenComparingLong(job -> job.place))
                    .filter(firstSince::containsKey)
                    .orElse(null);
            if (head == null || !head.equals(watched) || !fitsWithoutLaterJobs(cluster, head, firstSince.get(head))) {
                couldStartSince = cluster.now;
            }
            for (SimulatedJob job : cluster.jobs) {
                // A job with a better claim may take the room that was being made.
                if (head != null
                        && job.running
                        && (job.submission.priority() > head.submission.priority()
                                || (job.submission.priority() == head.submission.priority()
                                        && job.lastPlace < head.place))) {
                    couldStartSince = Math.max(couldStartSince, job.startedAt);
                }
            }
            watched = head;
            // The first job would have waited for that shrink without any later job.
            long ownWait = cluster.pausedWhileShrinkingAt >= couldStartSince ? SimulatedCluster.RESIZE_SECONDS : 0;
            assertThat(cluster.now - couldStartSince - ownWait)
                    .as("the first job's delay")
                    .isLessThanOrEqualTo(SimulatedCluster.SAVE_SECONDS + SimulatedCluster.TICK_SECONDS);
        }
        return cluster.pauses;
    }

    /** Does not use the rule's record of who overtook whom. */
    private static boolean fitsWithoutLaterJobs(SimulatedCluster cluster, SimulatedJob head, long firstSince) {
        Demand job = head.submission;
        List<Demand> earlier = cluster.jobs.stream()
                .filter(other -> other.equals(head)
                        || (other.running
                                && (other.submission.priority() > job.priority()
                                        || (other.submission.priority() == job.priority()
                                                && other.lastPlace < head.place)
                                        || (other.startedAt < firstSince
                                                && (other.submission.exempt()
                                                        || other.submission.priority() == job.priority())))))
                .map(other -> other.submission)
                .toList();
        ToIntFunction<Predicate<Demand>> minimums = filter -> earlier.stream()
                .filter(filter)
                .mapToInt(other -> other.size().min())
                .sum();
        return earlier.size() <= cluster.capacity.maxRunning()
                && minimums.applyAsInt(other -> true) <= cluster.capacity.workers(DeviceKind.ANY)
                && minimums.applyAsInt(other -> other.kind().hasGpu()) <= cluster.capacity.workers(DeviceKind.ANY_GPU)
                && (job.owner().quota() == 0
                        || minimums.applyAsInt(job::hasOwnerOf) <= job.owner().quota());
    }

    @Test
    void shouldNotKeepALongRunRegroupingForAStreamOfShortJobs() {
        SimulatedCluster cluster = new SimulatedCluster(Policy.SHARE, SimulatedCluster.capacity(8, 0, 16));
        SimulatedJob longRun =
                cluster.submit(ADA, 0, new Demand.Size(1, 8, DeviceKind.ANY, true), false, Long.MAX_VALUE);
        for (int tick = 0; tick < 2000; tick++) {
            if (tick % 15 == 14 && tick < 1800) {
                cluster.submit(ADA, 100, new Demand.Size(1, 1, DeviceKind.ANY, true), false, 10);
            }
            cluster.tick();
        }

        // Without the hold, each of the 120 jobs would cost the run four steps.
        assertThat(2000 - longRun.step).as("lost steps").isBetween(1L, 200L);
        assertThat(longRun.granted).isEqualTo(8);
    }

    private record Month(double idle, double stalled, long shortMedian, long shortLongest, long longest, int pauses) {}

    /**
     * Prints the figures of the benchmarks page. They are simulated seconds, so they are the same on every machine. The
     * short form is {@code PolicyTest}.
     */
    @ParameterizedTest
    @ValueSource(doubles = {0.70, 0.95})
    @Tag("long")
    void shouldShortenTheWaitOfShortJobsOverAMonth(double load) {
        List<MonthWorkload.Arrival> arrivals = MonthWorkload.generate(1, load);
        Month queue = month(Policy.QUEUE, arrivals);
        Month share = month(Policy.SHARE, arrivals);
        System.out.println(arrivals.size() + " jobs at a load of " + load + "\nqueue: " + queue + "\nshare: " + share);

        assertThat(share.idle()).isLessThan(0.03);
        assertThat(share.shortMedian()).isLessThan(queue.shortMedian() / 10);
    }

    private static Month month(Policy policy, List<MonthWorkload.Arrival> arrivals) {
        SimulatedCluster cluster =
                new SimulatedCluster(policy, SimulatedCluster.capacity(MonthWorkload.WORKERS, 0, 16));
        List<SimulatedJob> all = new ArrayList<>();
        while (all.size() < arrivals.size() || !cluster.jobs.isEmpty()) {
            while (all.size() < arrivals.size() && arrivals.get(all.size()).atSeconds() <= cluster.now) {
                MonthWorkload.Arrival next = arrivals.get(all.size());
                all.add(cluster.submit(
                        new Demand.Owner(next.owner(), 0),
                        next.priority(),
                        new Demand.Size(next.min(), next.max(), DeviceKind.ANY, true),
                        false,
                        next.work()));
            }
            cluster.tick();
        }
        long[] shortWaits = IntStream.range(0, all.size())
                .filter(i -> arrivals.get(i).isShort())
                .mapToLong(i -> all.get(i).waitedSeconds)
                .sorted()
                .toArray();
        double workerSeconds = (double) MonthWorkload.WORKERS * cluster.now;
        return new Month(
                cluster.usableIdleSeconds / workerSeconds,
                cluster.stalledSeconds / workerSeconds,
                shortWaits[shortWaits.length / 2],
                shortWaits[shortWaits.length - 1],
                all.stream().mapToLong(job -> job.waitedSeconds).max().orElseThrow(),
                cluster.pauses);
    }
}
