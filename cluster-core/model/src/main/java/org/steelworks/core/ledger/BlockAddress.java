package org.steelworks.core.ledger;

/**
 * The location of a block. All indices start at 0.
 *
 * @param set the index of its set
 * @param segment the index, within that set, of the segment that added its shard
 * @param shard the shard's index in the whole ledger, ordered by set, then segment, then shard
 * @param block the block's index within the shard
 */
public record BlockAddress(int set, int segment, int shard, long block) {}
