package org.steelworks.ops.run.folder;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.ledger.ShardEntry;
import org.steelworks.data.growth.Addition;
import org.steelworks.data.growth.DataRecord;
import org.steelworks.data.growth.ListedShard;

/** Creates {@link RunDataFile} fixtures for tests that never open the shards. */
public final class DataFiles {
    private DataFiles() {}

    /** A run with one set, which holds shard {@code a} of 20 blocks, and a global batch of 8. */
    public static RunDataFile singleSet(Path dir) {
        return open(dir, new DataRecord(List.of(List.of(shard('a', 20))), List.of()));
    }

    /** Like {@link #singleSet}, plus a second set with half the weight. */
    public static RunDataFile mixture(Path dir) {
        return open(dir, new DataRecord(List.of(List.of(shard('a', 20)), List.of(shard('b', 6))), List.of()));
    }

    public static RunDataFile open(Path dir, DataRecord record) {
        try {
            return RunDataFile.of(dir, record.first().size() == 1 ? List.of(1.0) : List.of(1.0, 0.5), 8, record);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public static ListedShard shard(char digit, long blocks) {
        return new ListedShard(
                "shards/" + digit + ".bin",
                new ShardEntry(Character.toString(digit).repeat(64), blocks));
    }

    public static Addition addition(char digit, long blocks) {
        return new Addition(0, List.of("/shards/" + digit), List.of(shard(digit, blocks)), null);
    }
}
