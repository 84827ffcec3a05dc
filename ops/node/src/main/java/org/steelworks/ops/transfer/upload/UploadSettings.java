package org.steelworks.ops.transfer.upload;

import com.typesafe.config.Config;
import java.nio.file.Path;
import java.time.Duration;
import org.steelworks.ops.run.identity.UploadId;

/**
 * The settings under {@code steel.uploads}.
 *
 * @param dir the folder of all uploads; it has the same path on every control node
 * @param quota bytes that a token may store unless it has a quota of its own
 * @param expireAfter how long an upload stays after its last use
 * @param minFree bytes that uploads leave free on the disk
 */
public record UploadSettings(Path dir, long quota, Duration expireAfter, long minFree) {

    /** @throws IllegalArgumentException naming the key that has a wrong value */
    public static UploadSettings from(Config root, Path jobsDir) {
        Config uploads = root.getConfig("steel.uploads");
        Duration expireAfter = uploads.getDuration("expire-after");
        if (expireAfter.compareTo(Duration.ofHours(1)) < 0) {
            throw new IllegalArgumentException("steel.uploads.expire-after is " + expireAfter.toSeconds()
                    + " s: give at least 1h, so that an upload lasts until its job is submitted");
        }
        return new UploadSettings(
                jobsDir.resolve(UploadId.FOLDER), uploads.getBytes("quota"), expireAfter, uploads.getBytes("min-free"));
    }
}
