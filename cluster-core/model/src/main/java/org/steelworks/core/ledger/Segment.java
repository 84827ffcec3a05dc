package org.steelworks.core.ledger;

import java.util.List;

/**
 * A range of a shard set's samples that is shuffled with one permutation key. It ends where the next segment begins.
 *
 * <p>Its first epoch is a permutation of the {@code carried} samples left over from the previous segment's interrupted
 * epoch, followed by the blocks of the added shards. Later epochs cover all blocks of this and all earlier segments of
 * the set.
 *
 * @param firstSample the 0-based index, within its set, of the segment's first sample
 * @param carried the number of samples left over from the previous segment's epoch, or 0 for the first segment
 * @param key seeds the permutation together with the run's seed. Unique within a ledger
 * @param shards the shards that this segment adds, in order. Never empty
 */
public record Segment(long firstSample, long carried, long key, List<ShardEntry> shards) {

    public Segment {
        if (firstSample < 0 || carried < 0) {
            throw new IllegalArgumentException("a segment's first sample and carried count are not negative, got "
                    + firstSample + " and " + carried);
        }
        if (shards.isEmpty()) {
            throw new IllegalArgumentException("a segment needs at least one shard");
        }
        shards = List.copyOf(shards);
    }

    /** Returns the number of blocks in the shards that this segment adds. */
    public long addedBlocks() {
        return shards.stream().mapToLong(ShardEntry::blocks).reduce(0L, Math::addExact);
    }

    /** Returns the number of samples in the segment's first epoch. */
    public long firstEpochSamples() {
        return Math.addExact(carried, addedBlocks());
    }
}
