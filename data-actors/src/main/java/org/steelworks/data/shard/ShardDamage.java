package org.steelworks.data.shard;

import java.nio.file.Path;

/**
 * Silent corruption: a shard's content changed while its size, times and inode did not. When it began is unknown.
 *
 * @param file the path on the node that found the damage
 * @param sha256 the digest of the correct content
 * @param foundMs the time of detection on that node's clock, used only to distinguish incidents
 */
public record ShardDamage(String file, String sha256, long foundMs) {
    static ShardDamage of(Path file, String id) {
        int separatorIndex = id.indexOf('@');
        return new ShardDamage(
                file.toString(), id.substring(0, separatorIndex), Long.parseLong(id.substring(separatorIndex + 1)));
    }

    /** Identifies the incident. */
    public String id() {
        return sha256 + "@" + foundMs;
    }

    public String message() {
        return file + " is damaged: its content no longer has sha256 " + sha256
                + ", although its size and times are unchanged. Check the disk, restore the original file and resume";
    }
}
