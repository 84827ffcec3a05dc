package org.steelworks.core.frame;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** An LRU table of items (data plane messages) that are being reassembled from frames. Not thread-safe. */
public final class ReassemblyTable {
    private final int maxItems;
    private final Map<FrameKey, PartialItem> items = new LinkedHashMap<>(16, 0.75f, true);
    private PartialItem lastUsed;

    /** @param maxItems items that may be partly received at once */
    public ReassemblyTable(int maxItems) {
        if (maxItems < 1) {
            throw new IllegalArgumentException("an assembly needs room for at least one item, not " + maxItems);
        }
        this.maxItems = maxItems;
    }

    /** Returns the partial item for {@code key}, or null if there is none. */
    public PartialItem find(FrameKey key) {
        if (lastUsed != null && lastUsed.key().equals(key)) {
            return lastUsed;
        }
        touchLast();
        PartialItem found = items.get(key);
        if (found != null) {
            lastUsed = found;
        }
        return found;
    }

    /**
     * Starts assembling an item.
     *
     * @param destination the destination, filled from its position; it needs {@code totalLength} bytes remaining
     */
    public PartialItem begin(FrameKey key, int totalLength, ByteBuffer destination) {
        if (destination.remaining() < totalLength) {
            throw new IllegalArgumentException(
                    "memory of " + destination.remaining() + " bytes given for " + totalLength + " bytes of " + key);
        }
        touchLast();
        lastUsed = new PartialItem(key, totalLength, destination);
        items.put(key, lastUsed);
        return lastUsed;
    }

    /** Removes and returns the least recently used item if the table is over capacity. Otherwise returns null. */
    public PartialItem evict() {
        if (items.size() <= maxItems) {
            return null;
        }
        Iterator<PartialItem> oldest = items.values().iterator();
        PartialItem evicted = oldest.next();
        oldest.remove();
        if (evicted == lastUsed) {
            lastUsed = null;
        }
        return evicted;
    }

    /** Updates the LRU order for the cached item before it is replaced, since hits on it bypass the map. */
    private void touchLast() {
        if (lastUsed != null) {
            items.get(lastUsed.key());
        }
    }

    public void remove(FrameKey key) {
        items.remove(key);
        if (lastUsed != null && lastUsed.key().equals(key)) {
            lastUsed = null;
        }
    }

    /** Removes and returns the matching items. */
    public List<PartialItem> removeAll(Predicate<FrameKey> filter) {
        List<PartialItem> removed = new ArrayList<>();
        for (PartialItem item : List.copyOf(items.values())) {
            if (filter.test(item.key())) {
                removed.add(item);
                remove(item.key());
            }
        }
        return removed;
    }

    public int size() {
        return items.size();
    }
}
