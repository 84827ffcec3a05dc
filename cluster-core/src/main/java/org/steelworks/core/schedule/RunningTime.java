package org.steelworks.core.schedule;

/**
 * The stopwatch of a job with a time limit. It follows the journal's events, so every scheduler reads the same time.
 * Fields may only be added.
 *
 * <p>The journal has a count of a running job at least every third of the longest gap. A longer gap means that the
 * cluster or its journal was down, or that a clock has jumped. It counts only as the longest gap.
 *
 * @param usedMs the running time up to {@code countedMs}
 * @param countedMs the wall-clock time of the last count
 * @param running whether the job has been running since then
 */
public record RunningTime(long limitSeconds, long usedMs, long countedMs, boolean running) {
    /** Leaves room for a slow write to the journal. */
    private static final long MIN_GAP_MS = 5_000;

    private static final long MAX_GAP_MS = 180_000;

    /** Returns the stopwatch after a count, from which on the job runs or does not. */
    public RunningTime counted(long nowMs, boolean runsOn) {
        long elapsedMs = running ? Math.max(0, Math.min(nowMs - countedMs, longestGapMs())) : 0;
        return new RunningTime(limitSeconds, usedMs + elapsedMs, nowMs, runsOn);
    }

    /** Returns the reading at a later time. */
    public RunningTime at(long nowMs) {
        return counted(nowMs, running);
    }

    public RunningTime withLimit(long seconds) {
        return new RunningTime(seconds, usedMs, countedMs, running);
    }

    public long usedSeconds() {
        return usedMs / 1000;
    }

    public boolean hasRunOut() {
        return usedSeconds() >= limitSeconds;
    }

    boolean needsCount(long nowMs) {
        return running && Math.abs(nowMs - countedMs) >= longestGapMs() / 3;
    }

    /** A hundredth of the limit, within the bounds. */
    private long longestGapMs() {
        return Math.max(MIN_GAP_MS, Math.min(limitSeconds * 10, MAX_GAP_MS));
    }
}
