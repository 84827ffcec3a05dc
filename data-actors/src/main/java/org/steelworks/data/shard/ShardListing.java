package org.steelworks.data.shard;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.ledger.DataLedger;
import org.steelworks.data.growth.ListedShard;

/**
 * The shards that a node found under a run's paths.
 *
 * @param sets the shards of each training set, in order
 * @param packed the packing settings of the training and validation sets
 * @param validation the ledger of the validation sets, or null if the run has none
 * @param notes notes for the user, one sentence each
 */
public record ShardListing(
        List<List<ListedShard>> sets, List<PackedWith> packed, DataLedger validation, List<String> notes) {
    public ShardListing {
        sets = sets.stream().map(List::copyOf).toList();
        packed = List.copyOf(packed);
        notes = List.copyOf(notes);
    }

    /** The shards of one of the sets. */
    static List<ListedShard> of(ShardSet set) {
        return set.members().stream()
                .map(member -> new ListedShard(member.name(), member.entry()))
                .toList();
    }

    /** Describes the shards that differ from another node's listing, or returns an empty string if none do. */
    public String difference(ShardListing other) {
        List<String> differences = new ArrayList<>();
        for (int set = 0; set < sets.size(); set++) {
            Map<String, String> localNames = namesByHash(sets.get(set));
            Map<String, String> remoteNames = namesByHash(other.sets.get(set));
            localNames.forEach((sha256, name) -> {
                if (!remoteNames.containsKey(sha256)) {
                    differences.add(name + " with sha256 " + sha256 + " exists only here");
                }
            });
            remoteNames.forEach((sha256, name) -> {
                if (!localNames.containsKey(sha256)) {
                    differences.add(name + " with sha256 " + sha256 + " exists only there");
                }
            });
        }
        if (validation != null && !validation.equals(other.validation)) {
            differences.add("the shards of data.validation differ");
        }
        return String.join("; ", differences);
    }

    private static Map<String, String> namesByHash(List<ListedShard> set) {
        Map<String, String> namesByHash = new TreeMap<>();
        set.forEach(shard -> namesByHash.put(shard.entry().sha256(), shard.name()));
        return namesByHash;
    }
}
