package org.steelworks.core.ledger;

import java.util.regex.Pattern;

/**
 * One shard as the data ledger knows it: by content, never by path.
 *
 * @param sha256 SHA-256 of the whole shard file, 64 lower-case hex digits
 * @param blocks how many of its blocks are samples, from block 0 on; at least 1
 */
public record ShardEntry(String sha256, long blocks) {

    private static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");

    public ShardEntry {
        if (!HASH.matcher(sha256).matches()) {
            throw new IllegalArgumentException(
                    "a shard's content hash is 64 lower-case hex digits, got '" + sha256 + "'");
        }
        if (blocks < 1) {
            throw new IllegalArgumentException(
                    "shard " + sha256 + " has " + blocks + " blocks; a shard holds at least one");
        }
    }
}
