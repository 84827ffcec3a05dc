package org.steelworks.ops.node.status;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.reason.Reason;

/**
 * Tracks the jobs whose mirror is lagging. An entry remains after its job ends, because the last checkpoint may be
 * missing from the mirror. Confined to the board's thread.
 */
final class FailingMirrors {
    private final Map<String, Failure> byJob = new HashMap<>();

    record Failure(long sinceMs, Reason reason) {}

    void onEvent(RunEvent event) {
        if (event.type().equals("mirror_failed")) {
            byJob.merge(
                    event.job(),
                    new Failure(event.timeMs(), event.reason()),
                    (first, last) -> new Failure(first.sinceMs(), last.reason()));
        } else if (event.type().equals("mirrored") || event.type().equals("mirror_recovered")) {
            forgetJob(event.job());
        }
    }

    void forgetJob(String job) {
        byJob.remove(job);
    }

    Map<String, Failure> current() {
        return Map.copyOf(byJob);
    }
}
