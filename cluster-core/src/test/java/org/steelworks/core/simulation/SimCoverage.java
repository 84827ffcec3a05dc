package org.steelworks.core.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import java.util.stream.LongStream;

/** Counts what a series of schedules has reached, so that a test fails if the schedules become too easy. */
final class SimCoverage {
    /** Slices of the long tests share one seed, so each skips the schedules of the slices before it. */
    private static final long FIRST_SEED = Long.getLong("steel.seed", 0) + Long.getLong("steel.schedules.skip", 0);

    /** The quick tier and a whole {@code --all} run only a share of the usual schedules. */
    private static final int PERCENT = Integer.getInteger("steel.schedules.percent", 100);

    private final Map<Enum<?>, Long> counts = new HashMap<>();

    /** Returns the length of a test's main series: {@code steel.schedules}, or else the share of its usual length. */
    static int schedules(int usual) {
        return Integer.getInteger("steel.schedules", share(usual));
    }

    /** Returns {@code steel.schedules.percent} of a series' length, rounded up. */
    static int share(int usual) {
        return (usual * PERCENT + 99) / 100;
    }

    static long[] seeds(int count) {
        return LongStream.range(FIRST_SEED, FIRST_SEED + (SimWorld.REPLAY ? 1 : count))
                .toArray();
    }

    /** A single replayed schedule need not reach the situation. */
    static void assertCoverage(String situation, long count, long moreThan) {
        if (!SimWorld.REPLAY) {
            assertThat(count)
                    .as("%s in the schedules from seed %s", situation, FIRST_SEED)
                    .isGreaterThan(moreThan);
        }
    }

    void add(SimWorld world) {
        world.faults.counts.forEach(this::add);
        for (Situation situation : Situation.values()) {
            add(situation, world.times(situation));
        }
    }

    void add(Enum<?> occurrence, long times) {
        counts.merge(occurrence, times, Long::sum);
    }

    void assertMoreThan(long times, Enum<?>... occurrences) {
        for (Enum<?> occurrence : occurrences) {
            assertCoverage(occurrence.name() + " of " + counts, counts.getOrDefault(occurrence, 0L), times);
        }
    }
}
