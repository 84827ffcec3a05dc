package org.steelworks.data.growth;

import java.util.List;
import org.steelworks.core.generation.DataPlace;

/**
 * Data shards added to a run after it has started.
 *
 * @param set the 0-based index of the dataset that they are appended to
 * @param paths the absolute paths of the files and folders, which may be edited if the shards move
 * @param shards the shards found there, in order. There is at least one.
 * @param place when the addition takes effect, or null while it is pending
 */
public record Addition(int set, List<String> paths, List<ListedShard> shards, DataPlace place) implements DataChange {
    public Addition {
        paths = List.copyOf(paths);
        shards = List.copyOf(shards);
        if (set < 0 || shards.isEmpty()) {
            throw new IllegalArgumentException(
                    "an addition has at least one shard and a set from 0 on, got " + shards.size() + " for set " + set);
        }
    }

    @Override
    public Addition at(DataPlace position) {
        return new Addition(set, paths, shards, position);
    }

    /** The total number of samples in the shards. */
    public long blocks() {
        return shards.stream().mapToLong(shard -> shard.entry().blocks()).sum();
    }
}
