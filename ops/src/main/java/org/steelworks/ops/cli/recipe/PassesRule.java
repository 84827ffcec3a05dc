package org.steelworks.ops.cli.recipe;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Says when a run goes so often over its data that the model learns them by heart. */
public final class PassesRule {
    /** Passes of which nothing is said. */
    private static final int MANY = 4;

    private PassesRule() {}

    /**
     * Shards that are mixed into the run.
     *
     * @param path as the recipe names them
     * @param weight of the set's sequences among all
     * @param blocks sequences that it has, or 0 where that is not known
     */
    public record Set(String path, double weight, long blocks) {
        double passes(double sequences) {
            return blocks == 0 ? 0 : sequences / blocks;
        }
    }

    /** The advice on the set that is repeated most, if that is many times. */
    public static Optional<Advice> advice(long steps, int batch, List<Set> sets) {
        double weights = sets.stream().mapToDouble(Set::weight).sum();
        Set most = null;
        double passes = MANY;
        for (Set set : sets) {
            double own = set.passes((double) steps * batch * set.weight() / weights);
            if (own > passes) {
                most = set;
                passes = own;
            }
        }
        if (most == null) {
            return Optional.empty();
        }
        String what = String.format(
                Locale.ROOT,
                "%,d steps of %,d sequences read %,.1f times the %,d sequences of %s: beyond about %d epochs"
                        + " a model overfits and memorises its training data",
                steps,
                batch,
                passes,
                most.blocks(),
                most.path(),
                MANY);
        long enough = Math.max(1, (long) (steps * (MANY / passes)));
        return Optional.of(
                new Advice(what, String.format(Locale.ROOT, "Add text, or train for about %d steps", enough)));
    }
}
