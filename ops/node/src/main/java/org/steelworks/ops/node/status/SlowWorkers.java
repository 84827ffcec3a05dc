package org.steelworks.ops.node.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.reason.Reason;

/** Tracks the stragglers of each run: slow workers, slow links, or a slow feed. Confined to the board's thread. */
final class SlowWorkers {
    private final Map<String, Straggler> stragglers = new TreeMap<>();

    /**
     * @param worker the worker's id, the machine of a slow link, or null or empty for the feed
     * @param sinceMs when the slowness was detected
     */
    record Straggler(Alert.Kind kind, String job, String worker, Reason reason, long sinceMs) {}

    /**
     * A new generation clears a run's stragglers. The run then reports those that it still knows again.
     */
    void onEvent(RunEvent event) {
        switch (event.type()) {
            case "generation" -> forgetJob(event.job());
            case "slow" -> add(Alert.Kind.WORKER_SLOW, event);
            case "link_slow" -> add(Alert.Kind.LINK_SLOW, event);
            case "data_slow" -> add(Alert.Kind.DATA_SLOW, event);
            case "steady", "link_steady", "data_steady" -> stragglers.remove(key(event));
            default -> {
                // Other events do not concern speed.
            }
        }
    }

    private void add(Alert.Kind kind, RunEvent event) {
        stragglers.put(key(event), new Straggler(kind, event.job(), event.worker(), event.reason(), event.timeMs()));
    }

    private static String key(RunEvent event) {
        return event.job() + " " + event.worker();
    }

    void forgetJob(String job) {
        stragglers.values().removeIf(slow -> slow.job().equals(job));
    }

    List<Straggler> current() {
        return new ArrayList<>(stragglers.values());
    }
}
