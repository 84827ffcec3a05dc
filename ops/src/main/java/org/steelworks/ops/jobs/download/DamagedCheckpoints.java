package org.steelworks.ops.jobs.download;

import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.ops.jobs.download.DownloadProtocol.Cause;

/**
 * Checkpoints whose weights failed their checksums during a download. Later downloads skip them for an hour, and then try
 * them again, since their files may have been restored. Thread-safe.
 */
final class DamagedCheckpoints {
    private final Map<String, String> faults = new ConcurrentHashMap<>();

    /** Records the damage, and returns the refusal that makes the client start again. */
    DownloadRefusal record(String checkpoint, FormatException fault) {
        faults.put(checkpoint, fault.getMessage());
        CompletableFuture.delayedExecutor(1, TimeUnit.HOURS).execute(() -> faults.remove(checkpoint));
        return new DownloadRefusal(Cause.CHANGED, fault.getMessage(), "Download again to get the previous checkpoint");
    }

    /** Null where no damage is known. */
    String fault(String checkpoint) {
        return faults.get(checkpoint);
    }
}
