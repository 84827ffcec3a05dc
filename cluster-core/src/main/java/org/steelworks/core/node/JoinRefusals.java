package org.steelworks.core.node;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.reason.Reason;

/**
 * Nodes that the cluster did not let in lately, as this process has seen it; each tries again, see {@link Node}. One list for the
 * process, since Pekko makes {@link ProtocolCheck} without telling it where it is. Any thread.
 */
public final class JoinRefusals {
    /** A node that is refused asks again within this time, or has given up. */
    static final Duration LASTING = Duration.ofSeconds(45);

    private static final Logger LOG = LoggerFactory.getLogger(JoinRefusals.class);
    private static final int KEPT = 100;
    private static final Map<String, Refusal> LAST = new ConcurrentHashMap<>();

    private JoinRefusals() {}

    /**
     * A node that waits outside.
     *
     * @param node its name
     * @param reason with what to do
     * @param firstMs wall-clock time since when, milliseconds since 1970
     * @param lastNs when it last tried, of {@link System#nanoTime()}
     */
    public record Refusal(String node, Reason reason, long firstMs, long lastNs) {
        private boolean lasts(long nowNs) {
            return nowNs - lastNs < LASTING.toNanos();
        }
    }

    /** Keeps it, and logs it where it is new. */
    static void add(String node, Reason reason) {
        long now = System.nanoTime();
        LAST.values().removeIf(refusal -> !refusal.lasts(now));
        Refusal before = LAST.get(node);
        if (before != null && before.reason().equals(reason)) {
            LAST.put(node, new Refusal(node, reason, before.firstMs(), now));
        } else if (before != null || LAST.size() < KEPT) {
            LAST.put(node, new Refusal(node, reason, System.currentTimeMillis(), now));
            LOG.warn("Node {} is not let into the cluster, and tries again: {}", node, reason);
        }
    }

    /** The node was let in. */
    static void remove(String node) {
        LAST.remove(node);
    }

    /** Those who still try, by name. */
    public static List<Refusal> now() {
        long now = System.nanoTime();
        return LAST.values().stream()
                .filter(refusal -> refusal.lasts(now))
                .sorted(Comparator.comparing(Refusal::node))
                .toList();
    }

    /** Whether a reason is that node and cluster speak different protocols. */
    public static boolean isForProtocol(String reason) {
        return reason.contains(" speaks protocol ");
    }

    /** Why the node was not let in when it last tried; empty where it was. */
    public static String reason(String node) {
        return now().stream()
                .filter(refusal -> refusal.node().equals(node))
                .map(refusal -> refusal.reason().english())
                .findFirst()
                .orElse("");
    }
}
