package org.steelworks.ops.transfer.download;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.id.JobId;

/**
 * The archives that are being downloaded, by version. An archive stays open for a while after its last use, so that a broken
 * transfer can resume even if the run has deleted the checkpoint since. Thread-safe.
 */
final class OpenArchives {
    static final int MAX_OPEN = 8;
    static final Duration RETENTION = Duration.ofMinutes(5);
    /** An archive that has been unused this long may be evicted for a new one. */
    static final Duration EVICTABLE_AFTER = Duration.ofSeconds(10);

    private static final Logger LOG = LoggerFactory.getLogger(OpenArchives.class);

    private record Entry(JobId job, Archive archive, long usedNs) {}

    /** The least recently used comes first. */
    private final Map<String, Entry> open = new LinkedHashMap<>();

    private final LongSupplier nanoTime;
    private boolean closed;

    OpenArchives(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** Takes ownership of an archive. Closes it and returns false if too many others are in use. */
    boolean add(JobId job, Archive archive) {
        String version = archive.metadata().version();
        if (getAndTouch(version) == null && isFull()) {
            closeUnused(EVICTABLE_AFTER, 1);
        }
        synchronized (this) {
            if (!open.containsKey(version) && !isFull()) {
                open.put(version, new Entry(job, archive, nanoTime.getAsLong()));
                return true;
            }
        }
        close(archive);
        return getAndTouch(version) != null;
    }

    private synchronized boolean isFull() {
        return closed || open.size() >= MAX_OPEN;
    }

    /** Returns the archive and marks it as used, or returns null if that version is not open. */
    synchronized Archive getAndTouch(String version) {
        Entry entry = open.remove(version);
        if (entry == null) {
            return null;
        }
        open.put(version, new Entry(entry.job(), entry.archive(), nanoTime.getAsLong()));
        return entry.archive();
    }

    /** Returns null if that version is not open or belongs to another job. */
    synchronized Archive getAndTouch(JobId job, String version) {
        Entry entry = open.get(version);
        return entry != null && entry.job().equals(job) ? getAndTouch(version) : null;
    }

    void remove(String version) {
        Entry entry;
        synchronized (this) {
            entry = open.remove(version);
        }
        if (entry != null) {
            close(entry.archive());
        }
    }

    /** Closes the archives that have been unused for {@link #RETENTION}. */
    void expire() {
        closeUnused(RETENTION, MAX_OPEN);
    }

    void close() {
        synchronized (this) {
            closed = true;
        }
        closeUnused(Duration.ZERO, MAX_OPEN);
    }

    private void closeUnused(Duration minIdle, int limit) {
        List<String> versions = new ArrayList<>();
        synchronized (this) {
            open.forEach((version, entry) -> {
                if (versions.size() < limit && nanoTime.getAsLong() - entry.usedNs() >= minIdle.toNanos()) {
                    versions.add(version);
                }
            });
        }
        versions.forEach(this::remove);
    }

    private static void close(Archive archive) {
        try {
            archive.close();
        } catch (IOException e) {
            LOG.warn("the files of a download cannot be closed: {}", e.toString());
        }
    }
}
