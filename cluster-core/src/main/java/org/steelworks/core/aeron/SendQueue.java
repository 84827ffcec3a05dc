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

/**
 * The items queued for one peer, in three priorities: urgent, bulk and background state copies. Each priority is a
 * separately bounded FIFO queue.
 */
final class SendQueue {
    private final int maxItems;
    private final Deque<PendingSend> urgent = new ArrayDeque<>();
    private final Deque<PendingSend> bulk = new ArrayDeque<>();
    private final Deque<PendingSend> background = new ArrayDeque<>();
    private final Set<FrameKey> keys = new HashSet<>();

    SendQueue(int maxItems) {
        this.maxItems = maxItems;
    }

    boolean contains(FrameKey key) {
        return keys.contains(key);
    }

    /** Adds an item, or returns false without any change if its queue is full. */
    boolean offer(PendingSend item) {
        Deque<PendingSend> queue = queueOf(item.key());
        if (queue.size() == maxItems) {
            return false;
        }
        queue.addLast(item);
        keys.add(item.key());
        return true;
    }

    /** Returns the item to send next, or null if the queue is empty. */
    PendingSend peek() {
        Deque<PendingSend> queue = !urgent.isEmpty() ? urgent : !bulk.isEmpty() ? bulk : background;
        return queue.peekFirst();
    }

    /** Removes the item that {@link #peek()} returned. */
    void removeNext(PendingSend item) {
        queueOf(item.key()).removeFirst();
        keys.remove(item.key());
    }

    /** Removes and returns the items that match. */
    List<PendingSend> removeAll(Predicate<PendingSend> filter) {
        List<PendingSend> removed = new ArrayList<>();
        drain(urgent, filter, removed);
        drain(bulk, filter, removed);
        drain(background, filter, removed);
        removed.forEach(item -> keys.remove(item.key()));
        return removed;
    }

    int size() {
        return urgent.size() + bulk.size() + background.size();
    }

    private Deque<PendingSend> queueOf(FrameKey key) {
        if (key.kind().urgent()) {
            return urgent;
        }
        // State copies have the lowest priority, so that training continues during them.
        return key.kind() == FrameKind.STATE ? background : bulk;
    }

    private static void drain(Deque<PendingSend> queue, Predicate<PendingSend> filter, List<PendingSend> removed) {
        for (Iterator<PendingSend> items = queue.iterator(); items.hasNext(); ) {
            PendingSend item = items.next();
            if (filter.test(item)) {
                items.remove();
                removed.add(item);
            }
        }
    }
}
