package org.steelworks.ops.node.dashboard;

import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;

/** Selects the members, workers and actors that need attention, so that long tables can list them first. */
final class NeedsAttention {
    /** A mailbox this long is more than a burst, and means that the actor is not keeping up. */
    private static final int LONG_MAILBOX = 100;

    private NeedsAttention() {}

    static boolean member(ClusterView.Member member) {
        return !member.reachable() || !member.status().equals("up");
    }

    static boolean worker(WorkerView worker) {
        return worker.state() == WorkerView.State.LOST
                || worker.state() == WorkerView.State.STOPPED
                || worker.exclusion() != null;
    }

    static boolean actor(ActorView actor) {
        return switch (actor.state()) {
            case RUNNING -> actor.mailbox() >= LONG_MAILBOX;
            case STOPPED -> false;
            case BUSY, RESTARTING, FAILED -> true;
        };
    }
}
