package org.steelworks.data.shard;

import java.nio.file.Path;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/** The progress of hashing new or changed shards. Thread-safe. */
public final class HashProgress {
    private static final Logger LOG = LoggerFactory.getLogger(HashProgress.class);
    private static final long LOG_EVERY_NS = 30_000_000_000L;

    /** @param path the folder or file that is being hashed */
    public record State(String path, long bytes, long totalBytes) {}

    private State state = new State("", 0, 0);
    private long lastLogNs = System.nanoTime();
    private boolean cancelled;
    private Reason download = Reason.NONE;

    public synchronized State state() {
        return state;
    }

    /** Describes the progress for the job's status. Returns an empty reason if there is nothing to download or hash. */
    public synchronized Reason describe(String node) {
        return !download.isEmpty() || state.totalBytes() == 0
                ? download
                : ReasonCode.FEED_HASHING.of(node, state.path(), state.bytes() >> 20, state.totalBytes() >> 20);
    }

    /** Ends the hashing with a {@link CancellationException}. The digests of finished shards stay in the cache. */
    public synchronized void cancel() {
        cancelled = true;
    }

    public synchronized boolean isCancelled() {
        return cancelled;
    }

    /** The progress of the download that precedes hashing, or empty if there is none. */
    public synchronized Reason download() {
        return download;
    }

    public synchronized void downloading(Reason progress) {
        download = progress;
    }

    synchronized void begin(Path path, long totalBytes) {
        state = new State(path.toString(), 0, totalBytes);
    }

    synchronized void addHashedBytes(long bytes) {
        if (cancelled) {
            throw new CancellationException("the hashing of " + state.path() + " was cancelled");
        }
        state = new State(state.path(), state.bytes() + bytes, state.totalBytes());
        if (System.nanoTime() - lastLogNs >= LOG_EVERY_NS) {
            lastLogNs = System.nanoTime();
            LOG.info(
                    "hashing the shards in {}: {} of {} MiB",
                    state.path(),
                    state.bytes() >> 20,
                    state.totalBytes() >> 20);
        }
    }
}
