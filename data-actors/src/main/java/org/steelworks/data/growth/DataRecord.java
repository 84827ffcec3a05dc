package org.steelworks.data.growth;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.DataPlace;
import org.steelworks.core.ledger.AppendRule;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.core.ledger.Mixture;
import org.steelworks.core.ledger.MixtureRule;

/**
 * A run's initial shards and the history of changes to its data. Together with the recipe's mixture weights and the
 * batch size, it determines the data ledger. Immutable.
 *
 * @param first the initial shards of each dataset
 * @param changes the scheduled changes in order, followed by the pending ones
 */
public record DataRecord(List<List<ListedShard>> first, List<DataChange> changes) {

    /** A pending change, and a sentence that describes its effect on the ledger. */
    public record Effect(DataChange change, String description) {}

    public DataRecord {
        first = first.stream().map(List::copyOf).toList();
        changes = List.copyOf(changes);
        DataPlace last = DataPlace.NONE;
        for (DataChange change : changes) {
            checkDatasetIndices(change, first.size());
            if (change.place() != null && (last == null || change.place().step() < last.step())) {
                throw new IllegalArgumentException("the change after step "
                        + change.place().step() + " is listed after a change that takes effect later");
            }
            last = change.place();
        }
    }

    private static void checkDatasetIndices(DataChange change, int sets) {
        if (change instanceof Addition addition && addition.set() >= sets) {
            throw new IllegalArgumentException(
                    "an addition is for set " + addition.set() + ", but the run has " + sets + " sets, counted from 0");
        }
        if (change instanceof MixtureChange mixture && mixture.weights().size() != sets) {
            throw new IllegalArgumentException("there are new weights for "
                    + mixture.weights().size() + " sets, but the run has " + sets + " sets");
        }
    }

    /** The changes that are additions. */
    public List<Addition> additions() {
        return changes.stream()
                .filter(Addition.class::isInstance)
                .map(Addition.class::cast)
                .toList();
    }

    /** Whether any change is pending. */
    public boolean hasPending() {
        return changes.stream().anyMatch(change -> change.place() == null);
    }

    /** The position at which the latest scheduled change takes effect. */
    public DataPlace place() {
        DataPlace newest = DataPlace.NONE;
        for (DataChange change : changes) {
            newest = change.place() == null ? newest : change.place();
        }
        return newest;
    }

    /** Returns a copy with one more pending change. */
    public DataRecord with(DataChange change) {
        List<DataChange> extended = new ArrayList<>(changes);
        extended.add(change.at(null));
        return new DataRecord(first, extended);
    }

    /** Returns a copy with all pending changes scheduled at the given position. */
    public DataRecord scheduledAt(DataPlace place) {
        return new DataRecord(
                first,
                changes.stream()
                        .map(change -> change.place() == null ? change.at(place) : change)
                        .toList());
    }

    /**
     * Returns the data history of a forked run. It keeps the parent's later changes, so that an unmodified fork
     * reproduces its parent.
     *
     * @param step the last step that the fork shares with its parent
     * @param weights new mixture weights for all datasets after that step, or empty to keep the parent's
     */
    public DataRecord forked(long step, List<Double> weights) {
        List<DataChange> kept = new ArrayList<>();
        for (DataChange change : changes) {
            DataPlace place = change.place();
            boolean replaced =
                    !weights.isEmpty() && change instanceof MixtureChange && (place == null || place.step() >= step);
            if (!replaced) {
                // The fork restarts the generation count.
                kept.add(place == null ? change : change.at(new DataPlace(place.step(), 0)));
            }
        }
        if (!weights.isEmpty()) {
            long insertIndex = kept.stream()
                    .filter(change -> change.place() != null && change.place().step() <= step)
                    .count();
            kept.add((int) insertIndex, new MixtureChange(weights, new DataPlace(step, 0)));
        }
        return new DataRecord(first, kept);
    }

    /**
     * Returns the mixture weights in effect at a step.
     *
     * @param initialWeights the recipe's initial weights
     */
    public List<Double> weightsAt(long step, List<Double> initialWeights) {
        List<Double> weights = initialWeights;
        for (DataChange change : changes) {
            if (change instanceof MixtureChange mixture
                    && mixture.place() != null
                    && mixture.place().step() < step) {
                weights = mixture.weights();
            }
        }
        return weights;
    }

    /**
     * Creates a pending change of the mixture weights.
     *
     * @param overrides the new weights by set index. Other sets keep their latest weight.
     * @param initialWeights the recipe's initial weights
     * @throws IllegalArgumentException if the weights are not valid proportions
     */
    public MixtureChange changeWeights(Map<Integer, Double> overrides, List<Double> initialWeights) {
        List<Double> newest = initialWeights;
        for (DataChange change : changes) {
            newest = change instanceof MixtureChange mixture ? mixture.weights() : newest;
        }
        List<Double> weights = new ArrayList<>(newest);
        overrides.forEach(weights::set);
        return new MixtureChange(weights, null);
    }

    /**
     * Returns the run's initial ledger.
     *
     * @param weights the recipe's mixture weights
     */
    public DataLedger initialLedger(List<Double> weights) {
        List<AppendRule.Candidate> candidates = new ArrayList<>();
        for (int set = 0; set < first.size(); set++) {
            candidates.addAll(candidates(set, first.get(set)));
        }
        return accepted(AppendRule.decide(DataLedger.empty(Mixture.integerWeights(weights)), candidates, 0))
                .ledger();
    }

    /**
     * Returns the ledger with all scheduled changes applied.
     *
     * @param weights the recipe's mixture weights
     * @param globalBatch the number of samples per step
     * @throws IllegalArgumentException if a change is invalid
     */
    public DataLedger ledger(List<Double> weights, int globalBatch) {
        DataLedger ledger = initialLedger(weights);
        for (DataChange change : changes) {
            if (change.place() != null) {
                ledger = accepted(decide(ledger, change, change.place(), globalBatch))
                        .ledger();
            }
        }
        return ledger;
    }

    /**
     * Describes the effect that each pending change would have at this position. See {@link #ledger} for the other
     * arguments.
     */
    public List<Effect> effects(DataPlace place, List<Double> weights, int globalBatch) {
        DataLedger ledger = ledger(weights, globalBatch);
        List<Effect> effects = new ArrayList<>();
        for (DataChange change : changes) {
            if (change.place() == null) {
                AppendRule.Accept accepted = accepted(decide(ledger, change, place, globalBatch));
                effects.add(new Effect(change, accepted.reason()));
                ledger = accepted.ledger();
            }
        }
        return effects;
    }

    /** Returns why a change is invalid, or null if it is valid. See {@link #ledger} for the other arguments. */
    public String validationError(DataChange change, List<Double> weights, int globalBatch) {
        // Validity does not depend on when the change takes effect.
        DataRecord all = scheduledAt(place());
        AppendRule.Decision decision = decide(all.ledger(weights, globalBatch), change, place(), globalBatch);
        return decision instanceof AppendRule.Refuse refuse ? refuse.reason() : null;
    }

    private static AppendRule.Decision decide(DataLedger ledger, DataChange change, DataPlace place, int globalBatch) {
        long firstSample = Math.multiplyExact(place.step(), (long) globalBatch);
        if (change instanceof Addition addition) {
            return AppendRule.decide(ledger, candidates(addition.set(), addition.shards()), firstSample);
        }
        return MixtureRule.decide(ledger, ((MixtureChange) change).integerWeights(), firstSample);
    }

    private static List<AppendRule.Candidate> candidates(int set, List<ListedShard> shards) {
        return shards.stream()
                .map(shard -> new AppendRule.Candidate(set, shard.name(), shard.entry()))
                .toList();
    }

    private static AppendRule.Accept accepted(AppendRule.Decision result) {
        if (result instanceof AppendRule.Accept accept) {
            return accept;
        }
        throw new IllegalArgumentException(result.reason());
    }
}
