package org.steelworks.ops.node.process;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.protocol.RunSetup;

/**
 * Holds a node's worker processes while the node replaces its actor system. That happens when the node is removed from
 * the cluster, but its workers may have the only copy of a run's latest state. Each slot actor leaves its process here
 * for its successor. Thread-safe.
 */
public final class RetainedWorkers implements AutoCloseable {
    /**
     * @param actor the serialized path of the process's actor
     * @param starts how many processes the slot has started
     * @param setup the setup of the process's run, or null
     * @param elsewhere whether the process uses local copies of that run's files
     */
    record RetainedWorker(WorkerProcess process, String actor, int starts, RunSetup setup, boolean elsewhere) {}

    private final Map<Integer, RetainedWorker> slots = new HashMap<>();
    private boolean closed;

    synchronized void keep(int slot, RetainedWorker kept) {
        if (closed) {
            kept.process().kill();
        } else {
            slots.put(slot, kept);
        }
    }

    /** Removes and returns the slot's process, or null if there is none. */
    synchronized RetainedWorker take(int slot) {
        return slots.remove(slot);
    }

    synchronized boolean has(long pid) {
        return slots.values().stream().anyMatch(kept -> kept.process().pid() == pid);
    }

    synchronized boolean anyInRun() {
        return slots.values().stream().anyMatch(kept -> kept.setup() != null);
    }

    /** Called at node shutdown. Kills the held processes, and any that are added later. */
    @Override
    public synchronized void close() {
        closed = true;
        slots.values().forEach(kept -> kept.process().kill());
        slots.clear();
    }
}
