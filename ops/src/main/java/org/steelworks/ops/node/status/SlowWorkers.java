package org.steelworks.ops.node.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.reason.Reason;

/** What the workers of a run wait for: one of them, or the feed. Owned by the board's thread. */
final class SlowWorkers {
    private final Map<String, Slow> all = new TreeMap<>();

    /**
     * @param worker null or empty for the feed
     * @param sinceMs when that was found
     */
    record Slow(String job, String worker, Reason reason, long sinceMs) {}

    /** A generation begins without slow workers: who still is one is found again within some steps. */
    void happened(RunEvent event) {
        switch (event.type()) {
            case "generation" -> forgetJob(event.job());
            case "slow", "data_slow" ->
                all.put(key(event), new Slow(event.job(), event.worker(), event.reason(), event.timeMs()));
            case "steady", "data_steady" -> all.remove(key(event));
            default -> {
                // says nothing of how fast somebody is
            }
        }
    }

    private static String key(RunEvent event) {
        return event.job() + " " + event.worker();
    }

    void forgetJob(String job) {
        all.values().removeIf(slow -> slow.job().equals(job));
    }

    List<Slow> now() {
        return new ArrayList<>(all.values());
    }
}
