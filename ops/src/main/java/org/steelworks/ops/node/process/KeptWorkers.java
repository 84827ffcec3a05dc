package org.steelworks.ops.node.process;

import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.protocol.RunSetup;

/**
 * Worker processes between two actor systems of a node. A node that is removed from the cluster replaces its actor system, but its
 * workers may hold the only copy of a run's newest state. Each slot leaves its process here, and its successor takes it over.
 * Thread-safe.
 */
public final class KeptWorkers implements AutoCloseable {
    /**
     * @param actor serialized path of the process's actor
     * @param starts how many processes the slot has started
     * @param setup of the run that the process serves, or null
     * @param elsewhere whether the process works with copies of that run's files
     */
    record Kept(WorkerProcess process, String actor, int starts, RunSetup setup, boolean elsewhere) {}

    private final Map<Integer, Kept> slots = new HashMap<>();
    private boolean closed;

    synchronized void keep(int slot, Kept kept) {
        if (closed) {
            kept.process().kill();
        } else {
            slots.put(slot, kept);
        }
    }

    /** The slot's process, or null if there is none. */
    synchronized Kept take(int slot) {
        return slots.remove(slot);
    }

    synchronized boolean has(long pid) {
        return slots.values().stream().anyMatch(kept -> kept.process().pid() == pid);
    }

    synchronized boolean anyInRun() {
        return slots.values().stream().anyMatch(kept -> kept.setup() != null);
    }

    /** The node ends: kills the processes that are here, and any that arrive later. */
    @Override
    public synchronized void close() {
        closed = true;
        slots.values().forEach(kept -> kept.process().kill());
        slots.clear();
    }
}
