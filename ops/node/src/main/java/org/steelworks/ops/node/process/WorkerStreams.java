package org.steelworks.ops.node.process;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.steelworks.core.aeron.StreamPlan;

/**
 * Allocates the inbox stream ids of worker processes. An id is never reused during the lifetime of a media driver. Each
 * driver therefore has one instance, which outlives actors and actor systems like the driver does. Thread-safe.
 */
public final class WorkerStreams {
    private final Map<Integer, Integer> starts = new ConcurrentHashMap<>();

    /** Allocates the Aeron stream ID for a slot's next process. */
    int next(int slot) {
        return StreamPlan.inboxStream(slot, starts.merge(slot, 1, Integer::sum));
    }
}
