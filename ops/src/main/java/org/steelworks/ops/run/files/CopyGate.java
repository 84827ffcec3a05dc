package org.steelworks.ops.run.files;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Defers actions until other control nodes have replicated the run's files. Confined to the thread that writes the
 * files.
 */
final class CopyGate {
    private record Waiting(long change, boolean all, Runnable then) {}

    private final Copies replication;
    private final Deque<Waiting> pending = new ArrayDeque<>();

    CopyGate(Copies replication) {
        this.replication = replication;
    }

    /** Runs the action once the files' current state is replicated, or immediately if there are no replicas. */
    void whenReplicated(boolean includeSubfolders, Runnable action) {
        pending.add(new Waiting(replication.markChanged(), includeSubfolders, action));
        poll();
    }

    /** Runs, in order, the actions whose version has been replicated. */
    void poll() {
        List<Waiting> due = new ArrayList<>();
        pending.removeIf(entry -> replication.have(entry.change(), entry.all()) && due.add(entry));
        due.forEach(entry -> entry.then().run());
    }
}
