package org.steelworks.core.schedule;

/**
 * Decides when the job journal stores a snapshot, and which events it then deletes. The journal keeps two snapshots and
 * the events after the older one, so one damaged snapshot loses nothing. A deleted job has left the journal once two
 * snapshots follow its deletion.
 */
public final class SnapshotSchedule {
    private static final int MIN_EVENTS = 1000;
    /** Deletions that follow each other within this time leave the journal together. */
    private static final long QUIET_MS = 5_000;

    private static final long DELETIONS_INTERVAL_MS = 60_000;
    private static final int KEPT_SNAPSHOTS = 2;

    private long newest;
    private long triedAt;
    private int owed;
    private long owedFromMs;
    private long paidMs = Long.MIN_VALUE / 2;

    /**
     * @param snapshot the sequence number of the snapshot that was loaded, or 0
     * @param isUrgent whether the replay met a deletion or damage
     */
    public void onOpened(long snapshot, boolean isUrgent, long nowMs) {
        newest = snapshot;
        triedAt = snapshot;
        if (isUrgent) {
            onDeletion(nowMs);
        }
    }

    public void onDeletion(long nowMs) {
        owedFromMs = owed == 0 ? Math.max(nowMs + QUIET_MS, paidMs + DELETIONS_INTERVAL_MS) : owedFromMs;
        owed = KEPT_SNAPSHOTS;
    }

    /** Snapshots take time in proportion to the jobs, so many jobs allow more events between two of them. */
    public boolean isDue(long lastEvent, int jobs, long nowMs) {
        return lastEvent - triedAt >= Math.max(MIN_EVENTS, 2L * jobs) || (owed > 0 && nowMs >= owedFromMs);
    }

    /** A snapshot that fails is not tried again before the next one is due. */
    public void onTried(long event, long nowMs) {
        triedAt = event;
        if (owed > 0) {
            owed--;
            paidMs = nowMs;
        }
    }

    /** Returns the snapshot before this one, up to which events may be deleted, or 0. */
    public long onStored(long snapshot) {
        long previous = newest;
        newest = snapshot;
        return previous;
    }
}
