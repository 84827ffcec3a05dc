package org.steelworks.core.ledger;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides whether shards may be added to a run's data, and computes the new ledger. In each shard set that gets new
 * shards, the current segment ends at the given sample. The unread remainder of its epoch is then shuffled together
 * with the new blocks. Past samples, the sets and their weights do not change.
 *
 * <p>Per-set sample counts come from {@link MixtureSchedule}, so data cannot be added to a run that mixes several sets
 * in Steel-LLM's sample order.
 */
public final class AppendRule {

    /**
     * A shard to add.
     *
     * @param set the index of its set
     * @param name its file name, for messages
     * @param entry its content hash and size
     */
    public record Candidate(int set, String name, ShardEntry entry) {}

    /** The result, with an explanation. */
    public sealed interface Decision {
        String reason();
    }

    /** The change is accepted, and {@code ledger} is the new ledger. */
    public record Accept(DataLedger ledger, String reason) implements Decision {}

    /** The change is rejected. */
    public record Refuse(String reason) implements Decision {}

    private AppendRule() {}

    /**
     * Decides whether {@code shards} can be used from sample {@code firstSample} on.
     *
     * @param firstSample the run's first sample index that may come from the new segment. Must be 0 for an empty ledger
     */
    public static Decision decide(DataLedger ledger, List<Candidate> shards, long firstSample) {
        if (shards.isEmpty()) {
            return new Refuse("no shard was given: name at least one packed token file");
        }
        for (Candidate shard : shards) {
            if (shard.set() < 0 || shard.set() >= ledger.sets().size()) {
                throw new IllegalArgumentException(shard.name() + " is for set " + shard.set() + ", but the ledger has "
                        + ledger.sets().size() + " sets");
            }
        }
        Refuse duplicateRefusal = checkDuplicates(ledger, shards);
        if (duplicateRefusal != null) {
            return duplicateRefusal;
        }
        DataLedger updated = ledger;
        List<String> reasons = new ArrayList<>();
        for (int s = 0; s < ledger.sets().size(); s++) {
            int set = s;
            List<ShardEntry> entries = shards.stream()
                    .filter(shard -> shard.set() == set)
                    .map(Candidate::entry)
                    .toList();
            long firstSampleInSet = ledger.mixture().count(set, firstSample);
            Refuse positionRefusal = checkPosition(ledger, set, entries, firstSampleInSet, firstSample);
            if (positionRefusal != null) {
                return positionRefusal;
            }
            if (!entries.isEmpty()) {
                Segment segment = new Segment(
                        firstSampleInSet,
                        ledger.sets().get(set).remainingInEpoch(firstSampleInSet),
                        updated.segmentCount(),
                        entries);
                updated = updated.with(set, segment);
                reasons.add(reason(segment, setSuffix(ledger, set)));
            }
        }
        return new Accept(updated, String.join("; ", reasons));
    }

    private static String reason(Segment segment, String setSuffix) {
        return "segment " + segment.key() + " begins at sample " + segment.firstSample() + setSuffix + ": "
                + segment.addedBlocks() + " new blocks permuted together with " + segment.carried()
                + " blocks not trained yet";
    }

    private static Refuse checkPosition(
            DataLedger ledger, int set, List<ShardEntry> entries, long firstSampleInSet, long firstSample) {
        List<Segment> segments = ledger.sets().get(set).segments();
        if (segments.isEmpty()) {
            if (firstSample != 0) {
                return new Refuse("the first data of a run begin at sample 0, not at " + firstSample);
            }
            return entries.isEmpty()
                    ? new Refuse("no shard was given for set " + set + ": each set of a mixture needs at least one")
                    : null;
        }
        long currentSegmentStart = segments.get(segments.size() - 1).firstSample();
        return entries.isEmpty() || firstSampleInSet >= currentSegmentStart
                ? null
                : new Refuse("sample " + firstSampleInSet + setSuffix(ledger, set)
                        + " lies before the current segment, which begins at " + currentSegmentStart
                        + ": data that were decided cannot be changed");
    }

    private static String setSuffix(DataLedger ledger, int set) {
        return ledger.sets().size() == 1 ? "" : " of set " + set;
    }

    private static Refuse checkDuplicates(DataLedger ledger, List<Candidate> shards) {
        Map<String, String> ownerByHash = new HashMap<>();
        for (SetLedger set : ledger.sets()) {
            for (Segment segment : set.segments()) {
                segment.shards()
                        .forEach(shard ->
                                ownerByHash.put(shard.sha256(), "segment " + segment.key() + " of the data ledger"));
            }
        }
        List<String> duplicates = new ArrayList<>();
        for (Candidate shard : shards) {
            String owner = ownerByHash.putIfAbsent(shard.entry().sha256(), shard.name());
            if (owner != null) {
                duplicates.add(shard.name() + " has the same content as " + owner);
            }
        }
        return duplicates.isEmpty()
                ? null
                : new Refuse(String.join("; ", duplicates) + ": leave " + (duplicates.size() == 1 ? "it" : "them")
                        + " out, the same text would be trained twice");
    }
}
