package org.steelworks.core.run.balance;

import java.util.HashMap;
import java.util.Map;

/**
 * Decides how long a slow worker, or a machine with a slow link, stays out of a run. Each rest is twice as long as the
 * previous one. A short recovery does not change that, so something that flaps regroups the run ever less often.
 */
public final class RestSchedule {
    /** The first rest lasts as long as this many slow steps. A trial takes about 20. */
    private static final long REST_STEPS = 100;

    private static final long MIN_REST_NS = 30_000_000_000L;
    private static final int MAX_GROWTH = 32;

    private final Map<String, Long> lastNs = new HashMap<>();
    private final Map<String, Long> steadySinceStep = new HashMap<>();

    /** Counts a rest, and returns its length. */
    public long nextNs(String name, long slowStepNs) {
        long firstNs = Math.max(MIN_REST_NS, REST_STEPS * slowStepNs);
        return lastNs.merge(name, firstNs, (last, first) -> Math.max(first, Math.min(2 * last, MAX_GROWTH * first)));
    }

    public boolean hasRested(String name) {
        return lastNs.containsKey(name);
    }

    /** Notes a verdict. Earlier rests are forgotten after as many steady steps as the longest rest has slow ones. */
    public void onVerdict(String name, boolean slow, long step) {
        Long since = slow ? steadySinceStep.remove(name) : steadySinceStep.put(name, step);
        if (since != null && step - since >= REST_STEPS * MAX_GROWTH) {
            lastNs.remove(name);
        }
    }
}
