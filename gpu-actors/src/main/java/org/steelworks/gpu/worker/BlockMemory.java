package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.steelworks.core.leaf.LeafRange;

/** Stores received tokens by step and leaf. Its size is bounded by the prefetch window. */
final class BlockMemory {
    private record Key(long step, int leaf) {}

    private final int leafTokens;
    private final Map<Key, ByteBuffer> arriving =
            new TreeMap<>((a, b) -> a.step != b.step ? Long.compare(a.step, b.step) : Integer.compare(a.leaf, b.leaf));
    private final Map<Key, int[]> present = new ConcurrentHashMap<>();
    private long first;
    private long last = -1;
    private LeafRange leaves = new LeafRange(0, 0);

    BlockMemory(int leafTokens) {
        this.leafTokens = leafTokens;
    }

    /** Sets the window of steps and leaves, and drops everything outside it. Agent thread only. */
    void setWindow(long firstStep, long lastStep, LeafRange range) {
        first = firstStep;
        last = lastStep;
        leaves = range;
        present.keySet().removeIf(key -> !inWindow(key));
        arriving.keySet().removeIf(key -> !inWindow(key));
    }

    private boolean inWindow(Key key) {
        return key.step >= first && key.step <= last && leaves.contains(key.leaf);
    }

    boolean has(long step, int leaf) {
        return present.containsKey(new Key(step, leaf));
    }

    /** Returns the receive buffer for a leaf's tokens, or null if they are not needed or have the wrong size. */
    ByteBuffer destination(long step, int leaf, int bytes) {
        Key key = new Key(step, leaf);
        if (!inWindow(key) || present.containsKey(key) || bytes != leafTokens * Integer.BYTES) {
            return null;
        }
        return arriving.computeIfAbsent(
                key, p -> ByteBuffer.allocateDirect(bytes).order(ByteOrder.LITTLE_ENDIAN));
    }

    /** Marks a leaf's tokens as fully received. Returns false if they are no longer needed. */
    boolean complete(long step, int leaf) {
        Key key = new Key(step, leaf);
        ByteBuffer bytes = arriving.remove(key);
        if (bytes == null) {
            return false;
        }
        int[] tokens = new int[leafTokens];
        bytes.order(ByteOrder.LITTLE_ENDIAN).clear().asIntBuffer().get(tokens);
        present.put(key, tokens);
        return true;
    }

    /** Returns a leaf's tokens, or null if they are not in memory. Thread-safe. */
    int[] find(long step, int leaf) {
        return present.get(new Key(step, leaf));
    }
}
