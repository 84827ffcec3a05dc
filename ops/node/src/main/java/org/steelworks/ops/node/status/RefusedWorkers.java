package org.steelworks.ops.node.status;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Tracks the workers that a run has excluded because of their fingerprint or memory, by run and node. Confined to the
 * board's thread.
 */
final class RefusedWorkers {

    private final Map<String, Refused> refusals = new TreeMap<>();

    /** @param sinceMs when the first worker of the node was refused */
    record Refused(String job, String node, Reason reason, long sinceMs) {}

    void onEvent(RunEvent event) {
        if (event.type().equals("chapter")) {
            forgetJob(event.job());
        } else if (event.worker() != null && event.type().equals("joined")) {
            refusals.remove(key(event));
        } else if (event.worker() != null
                && event.type().equals("expelled")
                && event.reason().is(ReasonCode.REFUSED)) {
            Reason reason = Reason.combine(event.reason().arguments());
            refusals.putIfAbsent(key(event), new Refused(event.job(), node(event), reason, event.timeMs()));
        }
    }

    private static String key(RunEvent event) {
        return event.job() + " " + node(event);
    }

    private static String node(RunEvent event) {
        return event.worker().replaceFirst("/.*", "");
    }

    void forgetJob(String job) {
        refusals.values().removeIf(refused -> refused.job().equals(job));
    }

    void forgetNode(String node) {
        refusals.values().removeIf(refused -> refused.node().equals(node));
    }

    List<Refused> current() {
        return new ArrayList<>(refusals.values());
    }
}
