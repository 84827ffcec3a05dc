package org.steelworks.gpu.worker;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.step.AuditTask;

/** Stores received tokens by step and leaf. Its size is bounded by the prefetch window. */
final class BlockMemory {
    private record Key(long step, int leaf) {}

    private final int leafTokens;
    private final Map<Key, ByteBuffer> receiveBuffers =
            new TreeMap<>((a, b) -> a.step != b.step ? Long.compare(a.step, b.step) : Integer.compare(a.leaf, b.leaf));
    private final Map<Key, int[]> receivedTokens = new ConcurrentHashMap<>();
    private long first;
    private long last = -1;
    private LeafRange leaves = new LeafRange(0, 0);
    private AuditTask audit = AuditTask.NONE;

    BlockMemory(int leafTokens) {
        this.leafTokens = leafTokens;
    }

    /** Sets the window of steps and leaves, and drops everything outside it. Agent thread only. */
    void setWindow(long firstStep, long lastStep, LeafRange range) {
        setWindow(firstStep, lastStep, range, AuditTask.NONE);
    }

    void setWindow(long firstStep, long lastStep, LeafRange range, AuditTask nextAudit) {
        audit = nextAudit;
        first = firstStep;
        last = lastStep;
        leaves = range;
        receivedTokens.keySet().removeIf(key -> !inWindow(key));
        receiveBuffers.keySet().removeIf(key -> !inWindow(key));
    }

    private boolean inWindow(Key key) {
        return key.step >= first && key.step <= last && (leaves.contains(key.leaf) || audit.needs(key.step, key.leaf));
    }

    boolean has(long step, int leaf) {
        return receivedTokens.containsKey(new Key(step, leaf));
    }

    /** Returns the receive buffer for a leaf's tokens, or null if they are not needed or have the wrong size. */
    ByteBuffer destination(long step, int leaf, int bytes) {
        Key key = new Key(step, leaf);
        if (!inWindow(key) || receivedTokens.containsKey(key) || bytes != leafTokens * Integer.BYTES) {
            return null;
        }
        return receiveBuffers.computeIfAbsent(
                key, p -> ByteBuffer.allocateDirect(bytes).order(ByteOrder.LITTLE_ENDIAN));
    }

    /** Marks a leaf's tokens as fully received. Returns false if they are no longer needed. */
    boolean markReceived(long step, int leaf) {
        Key key = new Key(step, leaf);
        ByteBuffer bytes = receiveBuffers.remove(key);
        if (bytes == null) {
            return false;
        }
        int[] tokens = new int[leafTokens];
        bytes.order(ByteOrder.LITTLE_ENDIAN).clear().asIntBuffer().get(tokens);
        receivedTokens.put(key, tokens);
        return true;
    }

    /** Returns a leaf's tokens, or null if they are not in memory. Thread-safe. */
    int[] find(long step, int leaf) {
        return receivedTokens.get(new Key(step, leaf));
    }
}
