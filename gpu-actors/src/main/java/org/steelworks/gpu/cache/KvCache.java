package org.steelworks.gpu.cache;

/**
 * What all layers remember of one sequence: keys and values, or the states of other layers. The weights must not change
 * while it is open. Device thread only.
 */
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

    /** Called when all layers have added so many positions. */
    public void advance(int positions) {
        store.commit(this, length + positions);
        length += positions;
    }

    /** Makes the current length {@linkplain #reusableLength reusable} after further passes. */
    public void snapshot() {
        store.snapshot(this);
    }

    /** The number of snapshots before the current length. Each takes the memory of all layers that forget. */
    public int snapshots() {
        return store.snapshots(this);
    }

    /**
     * Returns the largest position up to {@code end} at which this cache can be copied or truncated. A layer with a
     * window or a recurrent state forgets, so a model that has one needs a {@link #snapshot} there.
     */
    public int reusableLength(int end) {
        return store.reusableLength(this, Math.min(length, end));
    }

    /**
     * Truncates the cache to at most {@code end} positions. {@code end} must be at least 1, and reusable. In a pool, the
     * capacity shrinks too.
     */
    public void truncate(int end) {
        store.truncate(this, Math.min(length, end));
        length = Math.min(length, end);
        if (store.reusesFreedPositions()) {
            capacity = length;
        }
    }

    @Override
    public void close() {
        store.free(this);
    }
}
