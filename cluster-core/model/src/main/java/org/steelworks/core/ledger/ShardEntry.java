package org.steelworks.core.ledger;

import java.util.regex.Pattern;

/**
 * A shard in the data ledger, identified by content rather than by path.
 *
 * @param sha256 the SHA-256 of the whole file, as 64 lower-case hex digits
 * @param blocks the number of leading blocks that are used as samples, at least 1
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
