package org.steelworks.data.order;

import java.util.List;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.Mixture;
import org.steelworks.core.ledger.SetLedger;

/**
 * Reproduces how Steel-LLM's loader selects a set for each sample: {@code random.Random(seed).choices(sets, weights)}
 * with normalized weights. One window of draws is cached, and seeking backwards replays from the start. Thread-safe.
 *
 * <p>The ledger's weights are integers, whereas Steel-LLM normalizes the recipe's decimals. The quotients may differ in
 * the last bit.
 */
final class SteelLlmMixtureSampler {
    private static final int WINDOW = 1 << 16;

    private final long seed;
    private final double[] cumulativeWeights;
    private final int[] sets = new int[WINDOW];
    private final long[] indexInSet = new long[WINDOW];

    private PythonRandom generator;
    private long[] counts;
    private long windowStart;

    SteelLlmMixtureSampler(long seed, DataLedger ledger) {
        List<Long> weights = ledger.sets().stream().map(SetLedger::weight).toList();
        double sum = weights.stream().mapToLong(weight -> weight).sum();
        this.seed = seed;
        this.cumulativeWeights = new double[weights.size()];
        double total = 0;
        for (int set = 0; set < cumulativeWeights.length; set++) {
            total += weights.get(set) / sum;
            cumulativeWeights[set] = total;
        }
        restart();
    }

    synchronized Mixture.Draw at(long sample) {
        if (sample < windowStart) {
            restart();
        }
        while (sample >= windowStart + WINDOW) {
            windowStart += WINDOW;
            drawWindow();
        }
        int i = (int) (sample - windowStart);
        return new Mixture.Draw(sets[i], indexInSet[i]);
    }

    private void restart() {
        generator = new PythonRandom(seed);
        counts = new long[cumulativeWeights.length];
        windowStart = 0;
        drawWindow();
    }

    private void drawWindow() {
        for (int i = 0; i < WINDOW; i++) {
            int set = choose(generator.random() * cumulativeWeights[cumulativeWeights.length - 1]);
            sets[i] = set;
            indexInSet[i] = counts[set]++;
        }
    }

    /** Like {@code bisect_right} on the cumulative weights, excluding the last. */
    private int choose(double point) {
        int set = 0;
        while (set < cumulativeWeights.length - 1 && point >= cumulativeWeights[set]) {
            set++;
        }
        return set;
    }
}
