package org.steelworks.core.ledger;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * A run's shard sets, their segments and their mixture weights. Together with the next sample index, this is the data
 * loader's entire state. It is immutable and contains no paths, so moving files does not change it.
 *
 * @param sets at least one set, in recipe order
 * @param changes the weight changes, in strictly increasing sample order. Empty if there is only one set
 */
public record DataLedger(List<SetLedger> sets, List<WeightChange> changes) {

    public DataLedger {
        sets = List.copyOf(sets);
        changes = List.copyOf(changes);
        if (sets.size() == 1 && !changes.isEmpty()) {
            throw new IllegalArgumentException("the weight of a single set has no effect, got " + changes);
        }
        for (int i = 1; i < changes.size(); i++) {
            if (changes.get(i).firstSample() <= changes.get(i - 1).firstSample()) {
                throw new IllegalArgumentException("weights that apply from sample "
                        + changes.get(i - 1).firstSample() + " come before others that apply from sample "
                        + changes.get(i).firstSample());
            }
        }
        mixture(sets, changes);
        Set<Long> keys = new HashSet<>();
        for (SetLedger set : sets) {
            for (Segment segment : set.segments()) {
                if (!keys.add(segment.key())) {
                    throw new IllegalArgumentException("two segments of the data ledger have the key " + segment.key()
                            + ": their blocks would have the same order");
                }
            }
        }
    }

    /** Returns an empty ledger with one set per weight; see {@link Mixture#integerWeights}. */
    public static DataLedger empty(List<Long> weights) {
        return new DataLedger(
                weights.stream().map(weight -> new SetLedger(weight, List.of())).toList(), List.of());
    }

    /** Returns a copy with a segment appended to set {@code set}. */
    public DataLedger with(int set, Segment segment) {
        List<SetLedger> changed = new ArrayList<>(sets);
        changed.set(set, sets.get(set).with(segment));
        return new DataLedger(changed, changes);
    }

    /** Returns a copy with a weight change appended. It replaces the last change if both start at the same sample. */
    DataLedger with(WeightChange change) {
        List<WeightChange> updated = new ArrayList<>(changes);
        if (!updated.isEmpty() && updated.get(updated.size() - 1).firstSample() == change.firstSample()) {
            updated.remove(updated.size() - 1);
        }
        updated.add(change);
        return new DataLedger(sets, updated);
    }

    /**
     * Returns the part of the ledger that determines the samples before {@code nextSample}, omitting added segments and
     * weight changes that were still unused. A checkpoint at that sample stores this part, regardless of later changes.
     */
    public DataLedger usedBefore(long nextSample) {
        MixtureSchedule mixture = mixture();
        List<SetLedger> used = new ArrayList<>();
        for (int s = 0; s < sets.size(); s++) {
            long count = mixture.count(s, nextSample);
            List<Segment> segments = sets.get(s).segments();
            int kept = Math.min(1, segments.size());
            while (kept < segments.size() && segments.get(kept).firstSample() < count) {
                kept++;
            }
            used.add(new SetLedger(sets.get(s).weight(), segments.subList(0, kept)));
        }
        return new DataLedger(
                used,
                changes.stream()
                        .filter(change -> change.firstSample() < nextSample)
                        .toList());
    }

    /** Returns the schedule that maps each sample of the run to a set. */
    public MixtureSchedule mixture() {
        return mixture(sets, changes);
    }

    private static MixtureSchedule mixture(List<SetLedger> sets, List<WeightChange> changes) {
        return new MixtureSchedule(sets.stream().map(SetLedger::weight).toList(), changes);
    }

    /** Returns the sets' integer weights after all changes. */
    public List<Long> weights() {
        return changes.isEmpty()
                ? sets.stream().map(SetLedger::weight).toList()
                : changes.get(changes.size() - 1).weights();
    }

    /** Whether no set has data yet. */
    public boolean isEmpty() {
        return sets.stream().allMatch(set -> set.segments().isEmpty());
    }

    /** Returns the total number of segments. */
    public int segmentCount() {
        return sets.stream().mapToInt(set -> set.segments().size()).sum();
    }

    /** Returns the total number of blocks. */
    public long blocks() {
        return sets.stream().mapToLong(SetLedger::blocks).reduce(0L, Math::addExact);
    }

    /**
     * Returns canonical JSON with sorted keys and no white space, so equal ledgers give equal text. One set is written
     * as {@code {"segments":[…]}}, and several as {@code {"sets":[{"segments":[…],"weight":W},…]}} with their initial
     * weights. Weight changes precede the sets, as {@code "mixtures":[{"first_sample":A,"weights":[W,…]},…]}.
     */
    public String toCanonicalJson() {
        if (sets.size() == 1) {
            return sets.get(0).toCanonicalJson();
        }
        String mixtures = changes.isEmpty()
                ? ""
                : changes.stream()
                        .map(change -> "{\"first_sample\":" + change.firstSample() + ",\"weights\":["
                                + change.weights().stream().map(String::valueOf).collect(Collectors.joining(","))
                                + "]}")
                        .collect(Collectors.joining(",", "\"mixtures\":[", "],"));
        return sets.stream()
                .map(set -> "{" + set.segmentsField() + ",\"weight\":" + set.weight() + "}")
                .collect(Collectors.joining(",", "{" + mixtures + "\"sets\":[", "]}"));
    }
}
