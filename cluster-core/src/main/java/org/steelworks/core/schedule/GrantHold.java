package org.steelworks.core.schedule;

/**
 * Limits how often one run is resized. Each change costs the run some time, which is measured from its progress. The
 * next optional change waits until ten times the cost of all changes but the first has passed, and until the change has
 * been wanted for a while. A run that has never shrunk does not wait, because it cannot have grown often.
 */
public final class GrantHold {
    /** Bridges the gap between two jobs that a script submits one after the other. */
    static final long MIN_WAIT_MS = 5000;

    private static final int COST_FACTOR = 10;
    private static final long NEVER = Long.MIN_VALUE / 2;

    private record Sample(long step, long generation, int workers, long atMs) {}

    private boolean hasShrunk;
    private long repaidAtMs = NEVER;
    private long wantedSinceMs = NEVER;
    private long lastCostMs;
    private double stepMs;
    private Sample latest;
    private boolean blockedSinceLatest;

    /** The grant that the run is changing to, or 0 once it trains with it. */
    private int target;

    public void onResized(int from, int to) {
        hasShrunk |= to < from && latest != null;
        wantedSinceMs = NEVER;
        target = hasShrunk ? to : 0;
    }

    /** Notes that the run lacks workers or storage. The time until its next progress is not the cost of a change. */
    public void onBlocked() {
        blockedSinceLatest = true;
    }

    public void onProgress(long step, long generation, int workers, long nowMs) {
        if (blockedSinceLatest) {
            blockedSinceLatest = false;
            target = workers == target ? 0 : target;
        } else if (target > 0 && generation != latest.generation()) {
            double slowdown = Math.max(1, (double) latest.workers() / workers);
            long usefulMs = Math.round(stepMs * slowdown * Math.max(0, step - latest.step()));
            lastCostMs = Math.max(0, nowMs - latest.atMs() - usefulMs);
            repaidAtMs = Math.max(repaidAtMs + COST_FACTOR * lastCostMs, nowMs);
            target = workers == target ? 0 : target;
        } else if (latest != null && generation == latest.generation() && step > latest.step()) {
            stepMs = (double) (nowMs - latest.atMs()) / (step - latest.step());
        }
        latest = new Sample(step, generation, workers, nowMs);
    }

    /** Notes whether the scheduler would resize the run if it were not holding its grant. */
    public void onWanted(boolean wanted, long nowMs) {
        wantedSinceMs = !wanted ? NEVER : wantedSinceMs == NEVER ? nowMs : wantedSinceMs;
    }

    public boolean holds(long nowMs) {
        return hasShrunk
                && (wantedSinceMs == NEVER
                        || nowMs < Math.max(repaidAtMs, wantedSinceMs + Math.max(MIN_WAIT_MS, lastCostMs)));
    }

    /** Lets the next change happen at once, because a user has asked for it. */
    public void release() {
        hasShrunk = false;
    }
}
