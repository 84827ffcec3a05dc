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
 * Records the nodes whose join requests were recently rejected. Those nodes keep retrying; see {@link Node}. The state
 * is static because Pekko instantiates {@link ProtocolCheck} without any context. Thread-safe.
 */
public final class JoinRefusals {
    /** A refused node that does not retry within this time is assumed to have given up. */
    static final Duration EXPIRY = Duration.ofSeconds(45);

    private static final Logger LOG = LoggerFactory.getLogger(JoinRefusals.class);
    private static final int MAX_ENTRIES = 100;
    private static final Map<String, Refusal> BY_NODE = new ConcurrentHashMap<>();

    private JoinRefusals() {}

    /**
     * A refused node.
     *
     * @param node the node's name
     * @param reason the cause and how to fix it
     * @param firstMs the time of the first refusal, in epoch milliseconds
     * @param lastNs the time of the latest attempt, from {@link System#nanoTime()}
     */
    public record Refusal(String node, Reason reason, long firstMs, long lastNs) {
        private boolean isCurrent(long nowNs) {
            return nowNs - lastNs < EXPIRY.toNanos();
        }
    }

    /** Records a refusal, and logs it if it is new. */
    static void add(String node, Reason reason) {
        long nowNs = System.nanoTime();
        BY_NODE.values().removeIf(refusal -> !refusal.isCurrent(nowNs));
        Refusal previous = BY_NODE.get(node);
        if (previous != null && previous.reason().equals(reason)) {
            BY_NODE.put(node, new Refusal(node, reason, previous.firstMs(), nowNs));
        } else if (previous != null || BY_NODE.size() < MAX_ENTRIES) {
            BY_NODE.put(node, new Refusal(node, reason, System.currentTimeMillis(), nowNs));
            LOG.warn("Node {} is not let into the cluster, and tries again: {}", node, reason);
        }
    }

    /** Clears the refusal of a node that has joined. */
    static void remove(String node) {
        BY_NODE.remove(node);
    }

    /** Returns the unexpired refusals, sorted by node name. */
    public static List<Refusal> now() {
        long nowNs = System.nanoTime();
        return BY_NODE.values().stream()
                .filter(refusal -> refusal.isCurrent(nowNs))
                .sorted(Comparator.comparing(Refusal::node))
                .toList();
    }

    /** Whether the reason is a protocol mismatch. */
    public static boolean isProtocolMismatch(String reason) {
        return reason.contains(" speaks protocol ");
    }

    /** Returns why the node's latest attempt was refused, or an empty string if there is no recent refusal. */
    public static String reason(String node) {
        return now().stream()
                .filter(refusal -> refusal.node().equals(node))
                .map(refusal -> refusal.reason().english())
                .findFirst()
                .orElse("");
    }
}
