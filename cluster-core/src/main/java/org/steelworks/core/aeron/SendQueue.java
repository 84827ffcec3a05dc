package org.steelworks.core.aeron;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;

/** Items waiting for one peer: urgent ones first, patient ones last, each sort in order of arrival and bounded by itself. */
final class SendQueue {
    private final int maxItems;
    private final Deque<PendingSend> urgent = new ArrayDeque<>();
    private final Deque<PendingSend> bulk = new ArrayDeque<>();
    private final Deque<PendingSend> patient = new ArrayDeque<>();
    private final Set<FrameKey> keys = new HashSet<>();

    SendQueue(int maxItems) {
        this.maxItems = maxItems;
    }

    /** Whether an item with these bytes waits already. */
    boolean has(FrameKey key) {
        return keys.contains(key);
    }

    /** @return false if there is no room; nothing changed then */
    boolean offer(PendingSend item) {
        Deque<PendingSend> queue = queueOf(item.key());
        if (queue.size() == maxItems) {
            return false;
        }
        queue.addLast(item);
        keys.add(item.key());
        return true;
    }

    /** The item whose chunk goes next, null if none waits. */
    PendingSend next() {
        Deque<PendingSend> waiting = !urgent.isEmpty() ? urgent : !bulk.isEmpty() ? bulk : patient;
        return waiting.peekFirst();
    }

    /** Removes what {@link #next()} gave. */
    void removeNext(PendingSend item) {
        queueOf(item.key()).removeFirst();
        keys.remove(item.key());
    }

    /** Removes and returns the items that match. */
    List<PendingSend> removeAll(Predicate<PendingSend> which) {
        List<PendingSend> removed = new ArrayList<>();
        drain(urgent, which, removed);
        drain(bulk, which, removed);
        drain(patient, which, removed);
        removed.forEach(item -> keys.remove(item.key()));
        return removed;
    }

    int size() {
        return urgent.size() + bulk.size() + patient.size();
    }

    private Deque<PendingSend> queueOf(FrameKey key) {
        if (key.kind().urgent()) {
            return urgent;
        }
        // steps go on while state is copied
        return key.kind() == FrameKind.STATE ? patient : bulk;
    }

    private static void drain(Deque<PendingSend> queue, Predicate<PendingSend> which, List<PendingSend> removed) {
        for (Iterator<PendingSend> items = queue.iterator(); items.hasNext(); ) {
            PendingSend item = items.next();
            if (which.test(item)) {
                items.remove();
                removed.add(item);
            }
        }
    }
}
