package org.steelworks.data.shard;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * File metadata for detecting changes. It omits the device number, which can change on reboot.
 *
 * @param changedNs the inode's ctime, which a program cannot set back
 */
record FileStamp(long bytes, long modifiedNs, long changedNs, long inode) {
    /** Linux takes file times from a clock that ticks at least every 10 ms. */
    private static final long TICK_MS = 20;

    /** The timestamp granularity assumed for file systems that store whole seconds. */
    private static final long COARSE_TICK_MS = 2000;

    /** @throws NoSuchFileException unless the path leads to a regular file */
    static FileStamp of(Path file) throws IOException {
        Map<String, Object> attributes =
                Files.readAttributes(file, "unix:isRegularFile,size,lastModifiedTime,ctime,ino");
        if (!(Boolean) attributes.get("isRegularFile")) {
            throw new NoSuchFileException(file.toString());
        }
        return new FileStamp(
                (Long) attributes.get("size"),
                ((FileTime) attributes.get("lastModifiedTime")).to(TimeUnit.NANOSECONDS),
                ((FileTime) attributes.get("ctime")).to(TimeUnit.NANOSECONDS),
                (Long) attributes.get("ino"));
    }

    /** Whether a write from now on would change the stamp. A write within the same clock tick would not. */
    boolean isSettled(long nowMs) {
        long tickMs = changedNs % 1_000_000_000L == 0 ? COARSE_TICK_MS : TICK_MS;
        return Math.abs(nowMs - changedNs / 1_000_000) > tickMs;
    }

    /** Returns whether the stamps are equal except for ctime, which chmod or a new hard link also changes. */
    boolean equalsIgnoringCtime(FileStamp other) {
        return bytes == other.bytes && modifiedNs == other.modifiedNs && inode == other.inode;
    }

    String key() {
        return bytes + ":" + modifiedNs + ":" + changedNs + ":" + inode;
    }

    @Override
    public String toString() {
        return bytes + " bytes, modified " + Instant.ofEpochSecond(0, modifiedNs) + ", inode " + inode;
    }
}
