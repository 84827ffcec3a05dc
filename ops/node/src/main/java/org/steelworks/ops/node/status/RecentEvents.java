package org.steelworks.ops.node.status;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.stream.Stream;

/** Keeps the newest events. Routine ones have a limit of their own, so that they never displace a failure. Not thread-safe. */
final class RecentEvents {
    private final int limit;
    private final Deque<RunEvent> notable = new ArrayDeque<>();
    private final Deque<RunEvent> routine = new ArrayDeque<>();

    /** @param limit the number of events of each of the two kinds */
    RecentEvents(int limit) {
        this.limit = limit;
    }

    boolean contains(RunEvent event) {
        return queueOf(event).contains(event);
    }

    void add(RunEvent event) {
        Deque<RunEvent> queue = queueOf(event);
        queue.addFirst(event);
        if (queue.size() > limit) {
            queue.removeLast();
        }
    }

    private Deque<RunEvent> queueOf(RunEvent event) {
        return EventTone.isNotable(event.type()) ? notable : routine;
    }

    List<RunEvent> newestFirst() {
        return Stream.concat(notable.stream(), routine.stream())
                .sorted(Comparator.comparingLong(RunEvent::timeMs).reversed())
                .toList();
    }
}
