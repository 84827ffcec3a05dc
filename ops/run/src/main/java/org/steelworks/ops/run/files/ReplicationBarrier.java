package org.steelworks.ops.run.files;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Defers actions until other control nodes have replicated the run's files. Confined to the thread that writes the
 * files.
 */
final class ReplicationBarrier {
    private record PendingAction(long version, boolean includeSubfolders, Runnable action) {}

    private final Replication replication;
    private final Deque<PendingAction> pending = new ArrayDeque<>();

    ReplicationBarrier(Replication replication) {
        this.replication = replication;
    }

    /** Whether other control nodes keep copies. Thread-safe. */
    boolean hasReplicas() {
        return !replication.equals(Replication.NONE);
    }

    /** Runs the action once the files' current state is replicated, or immediately if there are no replicas. */
    void whenReplicated(boolean includeSubfolders, Runnable action) {
        pending.add(new PendingAction(replication.markChanged(), includeSubfolders, action));
        poll();
    }

    /** Runs, in order, the actions whose version has been replicated. */
    void poll() {
        List<PendingAction> due = new ArrayList<>();
        pending.removeIf(
                entry -> replication.isReplicated(entry.version(), entry.includeSubfolders()) && due.add(entry));
        due.forEach(entry -> entry.action().run());
    }
}
