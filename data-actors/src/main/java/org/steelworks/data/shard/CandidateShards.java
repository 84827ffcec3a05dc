package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.shard.format.InvalidShard;

/**
 * Opened and hashed shards that may be added to a run. Close the offer unless ownership of the shards is transferred.
 */
public final class CandidateShards implements AutoCloseable {
    private final ShardSet shards;
    private final List<PackedWith> packingSettings;

    private CandidateShards(ShardSet shards, List<PackedWith> packingSettings) {
        this.shards = shards;
        this.packingSettings = packingSettings;
    }

    /**
     * Opens the shards. Blocks on I/O.
     *
     * @param paths shard files or folders
     * @param initialPaths the run's initial paths
     * @throws InvalidShard if the shards are missing, damaged or empty, or are inside an unindexed folder of
     *     {@code initialPaths}
     */
    public static CandidateShards open(List<Path> paths, List<Path> initialPaths, ShardSet.Requirements expectation)
            throws IOException {
        ShardSet shards = ShardSet.open(paths, expectation);
        try {
            for (ShardSet.Member member : shards.members()) {
                requireOutside(initialPaths, member.shard().file());
            }
            if (shards.members().isEmpty()) {
                throw new InvalidShard(paths + ": these shards hold nothing but padding; pack text into them");
            }
            return new CandidateShards(shards, PackedWith.of(paths));
        } catch (IOException | RuntimeException e) {
            shards.close();
            throw e;
        }
    }

    /** Rejects a file inside an unindexed initial folder, because a restart would count it among the initial shards. */
    private static void requireOutside(List<Path> initialPaths, Path file) throws IOException {
        for (Path folder : initialPaths) {
            boolean unindexed = Files.isDirectory(folder) && !Files.exists(folder.resolve(ShardIndex.FILE));
            if (unindexed && file.toRealPath().startsWith(folder.toRealPath())) {
                throw new InvalidShard(file + " lies in " + folder + ", whose shards the run began with: the next start"
                        + " would count it among those. Move it to a folder of its own and add it there");
            }
        }
    }

    /** Lists the shards in order. */
    public List<ListedShard> listShards() {
        return ShardListing.of(shards);
    }

    /** The packing settings from the shards' indexes. */
    public List<PackedWith> packingSettings() {
        return packingSettings;
    }

    /** Exposes the shards for a transfer of ownership. */
    ShardSet shards() {
        return shards;
    }

    @Override
    public void close() {
        shards.close();
    }
}
