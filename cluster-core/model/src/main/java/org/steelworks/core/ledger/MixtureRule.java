package org.steelworks.core.ledger;

import java.util.List;
import java.util.stream.Collectors;

/**
 * Decides whether a run's mixture weights may change at a given sample, and computes the new ledger. Earlier samples do
 * not change, and each set continues from its current position.
 */
public final class MixtureRule {
    private MixtureRule() {}

    /**
     * Decides whether {@code weights} can apply from sample {@code firstSample} on.
     *
     * @param weights one per set, from {@link Mixture#integerWeights}
     */
    public static AppendRule.Decision decide(DataLedger ledger, List<Long> weights, long firstSample) {
        int sets = ledger.sets().size();
        if (sets == 1) {
            return new AppendRule.Refuse(
                    "the run has one shard set: there is nothing to mix it with, whatever its weight");
        }
        if (weights.size() != sets) {
            throw new IllegalArgumentException(
                    weights.size() + " weights were given, but the ledger has " + sets + " sets");
        }
        if (weights.equals(ledger.weights())) {
            return new AppendRule.Refuse("the run draws its sets as " + formatRatio(weights) + " already");
        }
        MixtureSchedule mixture = ledger.mixture();
        for (int set = 0; set < sets; set++) {
            List<Segment> segments = ledger.sets().get(set).segments();
            long segmentStart =
                    segments.isEmpty() ? 0 : segments.get(segments.size() - 1).firstSample();
            if (mixture.count(set, firstSample) < segmentStart) {
                return rejectRetroactiveChange(firstSample, "data were added to set " + set);
            }
        }
        List<WeightChange> changes = ledger.changes();
        if (!changes.isEmpty() && firstSample < changes.get(changes.size() - 1).firstSample()) {
            return rejectRetroactiveChange(firstSample, "the weights were changed");
        }
        return new AppendRule.Accept(
                ledger.with(new WeightChange(firstSample, weights)),
                "sets are drawn as " + formatRatio(weights) + " from sample " + firstSample + " of the run on");
    }

    private static AppendRule.Refuse rejectRetroactiveChange(long firstSample, String laterChange) {
        return new AppendRule.Refuse("after sample " + firstSample + " " + laterChange
                + " already: the order of samples that was decided cannot be changed");
    }

    private static String formatRatio(List<Long> weights) {
        return weights.stream().map(String::valueOf).collect(Collectors.joining(" : "));
    }
}
