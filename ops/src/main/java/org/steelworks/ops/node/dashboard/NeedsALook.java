package org.steelworks.ops.node.dashboard;

import org.steelworks.core.node.ClusterView;
import org.steelworks.ops.node.status.WorkerView;
import org.steelworks.ops.platform.health.ActorView;

/** What somebody who sees few of many should see first. */
final class NeedsALook {
    /** More than messages that arrive together: its actor does not keep up. */
    private static final int LONG_MAILBOX = 100;

    private NeedsALook() {}

    static boolean member(ClusterView.Member member) {
        return !member.reachable() || !member.status().equals("up");
    }

    static boolean worker(WorkerView worker) {
        return worker.state() == WorkerView.State.LOST || worker.state() == WorkerView.State.STOPPED;
    }

    static boolean actor(ActorView actor) {
        return actor.state() != ActorView.State.RUNNING || actor.mailbox() >= LONG_MAILBOX;
    }
}
