package org.steelworks.gpu.model;

/** Keys and values of one sequence in all layers. The weights must not change while it is open. Device thread only. */
public final class KvCache implements AutoCloseable {
    private final KvStore store;
    private int capacity;
    private int length;

    KvCache(KvStore store, int capacity) {
        this.store = store;
        this.capacity = capacity;
    }

    /** Positions that it has room for. */
    public int capacity() {
        return capacity;
    }

    /** Positions read. */
    public int length() {
        return length;
    }

    void grow(int positions) {
        length += positions;
    }

    /** Forgets the positions from {@code end} on, which is at least 1. In a pool, the capacity shrinks too. */
    public void truncate(int end) {
        length = Math.min(length, end);
        if (store.reclaims()) {
            capacity = Math.min(capacity, end);
        }
    }

    @Override
    public void close() {
        store.free(this);
    }
}
