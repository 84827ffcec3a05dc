package org.steelworks.ops.transfer.download;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.ops.transfer.download.DownloadProtocol.Cause;

/**
 * Checkpoints whose weights failed their checksums during a download. Later downloads skip them for an hour, and then try
 * them again, since their files may have been restored. Thread-safe.
 */
final class DamagedCheckpoints {
    private final Map<String, String> faults = new ConcurrentHashMap<>();

    /** A checkpoint's weights failed their checksum. */
    static final class Damage extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final String checkpoint;

        Damage(String checkpoint, FormatException fault) {
            super(fault.getMessage());
            this.checkpoint = checkpoint;
        }
    }

    /** Records the damage, and returns the refusal that makes the client start again. */
    DownloadProtocol.Refused record(Damage damage) {
        faults.put(damage.checkpoint, damage.getMessage());
        CompletableFuture.delayedExecutor(1, TimeUnit.HOURS).execute(() -> faults.remove(damage.checkpoint));
        return new DownloadProtocol.Refused(
                Cause.CHANGED, damage.getMessage(), "Download again to get the previous checkpoint");
    }

    /** The known faults, by checkpoint. */
    Map<String, String> faults() {
        return Map.copyOf(faults);
    }
}
