package org.steelworks.core.halving;

import java.util.List;
import java.util.stream.IntStream;

/**
 * When the rounds of a sweep take place, and how many settings they keep. The last round leaves one setting.
 *
 * <p>Rounds are shares of each run's own steps, so runs of different lengths are judged at the same stage. The shares
 * grow geometrically towards the whole run. No round comes before a tenth of the steps, because warm-up dominates the
 * loss there. Stored jobs depend on these steps, so they must not change.
 */
public record HalvingSchedule(int factor, int settings) {
    private static final double EARLIEST_SHARE = 0.1;

    /** Keeps a product that is a whole number from being rounded down. */
    private static final double ROUNDING_SLACK = 1e-9;

    public int rounds() {
        int rounds = 0;
        for (int left = settings; left > 1; left = keptOf(left)) {
            rounds++;
        }
        return rounds;
    }

    /** How many of so many settings a round keeps. */
    public int keptOf(int competing) {
        return competing == 0 ? 0 : (competing - 1) / factor + 1;
    }

    /** The share of a run's steps after which a round, counted from 0, takes place. */
    public double share(int round) {
        int rounds = rounds();
        double first = Math.max(EARLIEST_SHARE, StrictMath.pow(factor + 1.0, -rounds));
        return StrictMath.pow(first, (double) (rounds - round) / rounds);
    }

    /** The step of each round in a run of so many steps. In a very short run, rounds share a step. */
    public List<Long> steps(long runSteps) {
        return IntStream.range(0, rounds())
                .mapToObj(round -> Math.max(1, (long) (runSteps * share(round) + ROUNDING_SLACK)))
                .toList();
    }
}
