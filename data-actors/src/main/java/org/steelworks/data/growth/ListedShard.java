package org.steelworks.data.growth;

import org.steelworks.core.ledger.ShardEntry;

/**
 * A shard of a run.
 *
 * @param name its folder and file name when it was added, for messages
 * @param entry its digest and number of blocks
 */
public record ListedShard(String name, ShardEntry entry) {}
