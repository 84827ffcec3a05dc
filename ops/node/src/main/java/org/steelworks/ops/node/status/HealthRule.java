package org.steelworks.ops.node.status;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.platform.health.ActorView;
import org.steelworks.ops.transfer.standby.CopyHealth;

/** Derives the {@link Condition} of actors, workers and machines, and names their histories. */
public final class HealthRule {
    public static final String RECORD_COPIER = "record copier";
    public static final String CHECKPOINT_COPIER = "checkpoint copier";

    /** A mailbox this long is more than a burst. */
    private static final int LONG_MAILBOX = 100;

    private static final long IDLE_AFTER_MS = 10_000;
    private static final long STUCK_AFTER_MS = 30_000;
    private static final Pattern ANONYMOUS_NAME = Pattern.compile("/\\$[^/]*");

    private HealthRule() {}

    static Condition of(ActorView actor, long nowMs) {
        // A copier handles one message for a whole copy, while its timer fills the mailbox.
        boolean copies = actor.role().equals(RECORD_COPIER) || actor.role().equals(CHECKPOINT_COPIER);
        if (actor.state() == ActorView.State.FAILED) {
            return Condition.FAILED;
        } else if (actor.state() == ActorView.State.RESTARTING) {
            return Condition.RESTARTING;
        } else if (actor.delayMs() >= (copies ? ControlAlerts.MAX_LAG_MS : STUCK_AFTER_MS)) {
            return Condition.STUCK;
        } else if (actor.mailbox() >= LONG_MAILBOX && !copies) {
            return Condition.BEHIND;
        } else if (actor.state() == ActorView.State.BUSY) {
            return Condition.BUSY;
        }
        return actor.mailbox() == 0 && nowMs - actor.progressMs() >= IDLE_AFTER_MS ? Condition.IDLE : Condition.WORKING;
    }

    /** @param worker as {@link WorkerRule} displays it */
    public static Condition of(WorkerView worker) {
        return switch (worker.state()) {
            case IDLE, DRAINED -> Condition.IDLE;
            case RUNNING -> Condition.WORKING;
            case STARTING, CATCHING_UP -> Condition.STARTING;
            case BUSY -> Condition.BUSY;
            case EXCLUDED -> Condition.EXCLUDED;
            case RESTARTING -> Condition.RESTARTING;
            case STOPPED -> Condition.FAILED;
            case LOST -> Condition.UNREACHABLE;
        };
    }

    public static Condition of(CopyHealth.Report copy) {
        if (!copy.failure().isEmpty()) {
            return Condition.FAILED;
        }
        return copy.behindMs() >= ControlAlerts.MAX_LAG_MS ? Condition.BEHIND : Condition.WORKING;
    }

    /** The conditions of the members and of the missing nodes, by name. */
    static Map<String, Condition> ofMachines(List<ClusterView.Member> members, List<KnownNode> missing) {
        Map<String, Condition> machines = new HashMap<>();
        missing.forEach(node -> machines.put(
                node.name(), node.state() == KnownNode.State.LOST ? Condition.UNREACHABLE : Condition.STARTING));
        members.forEach(
                member -> machines.put(member.node(), member.reachable() ? Condition.WORKING : Condition.UNREACHABLE));
        return machines;
    }

    /** An actor that replaces a failed one has another path, but continues the same history. */
    static String historyKey(ActorView actor) {
        return actor.node() + " "
                + (actor.job() == null
                        ? ANONYMOUS_NAME.matcher(actor.path()).replaceAll("/")
                        : actor.role() + " " + actor.job());
    }
}
