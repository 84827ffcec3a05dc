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

    /** The maximum number of positions. */
    public int capacity() {
        return capacity;
    }

    /** The number of cached positions. */
    public int length() {
        return length;
    }

    void advance(int positions) {
        length += positions;
    }

    /**
     * Truncates the cache to at most {@code end} positions. {@code end} must be at least 1. In a {@link KvPool}, the
     * capacity shrinks too.
     */
    public void truncate(int end) {
        length = Math.min(length, end);
        if (store.reusesFreedPositions()) {
            capacity = Math.min(capacity, end);
        }
    }

    @Override
    public void close() {
        store.free(this);
    }
}
