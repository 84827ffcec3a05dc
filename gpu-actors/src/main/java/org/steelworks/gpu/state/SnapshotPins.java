package org.steelworks.gpu.state;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.tensor.AlignedBuffers;

/**
 * Preserves a step's state for the snapshot thread by copy-on-write while training continues. Before a pinned bucket is
 * updated, it is copied into a buffer from a bounded pool. If the pool is exhausted, the update waits for the snapshot
 * thread.
 */
public final class SnapshotPins implements SnapshotSink.BucketProvider {
    private enum Stage {
        LIVE,
        LENT,
        COPIED
    }

    private static final class Pin {
        private Stage stage = Stage.LIVE;
        private ByteBuffer copy;
    }

    private final RunMemory memory;
    private final int poolBuckets;
    private final Map<Integer, Pin> pins = new HashMap<>();
    private final Deque<ByteBuffer> freeBuffers = new ArrayDeque<>();
    private final int bucketBytes;
    private int allocated;
    private boolean abandoned;
    private long waitCount;
    private volatile boolean waiting;

    /** @param poolFraction the pool size as a fraction of the state, such as 0.05. The pool holds at least one bucket. */
    public SnapshotPins(RunMemory memory, double poolFraction) {
        this.memory = memory;
        int largest = memory.buckets().buckets().stream()
                .mapToInt(Bucket::length)
                .max()
                .orElse(1);
        this.bucketBytes = largest * Float.BYTES;
        this.poolBuckets = Math.max(1, (int) (memory.buckets().size() * poolFraction));
    }

    /** Pins the current state of the buckets. The previous snapshot must have been released. */
    public synchronized void pin(int[] buckets) {
        if (!pins.isEmpty()) {
            throw new IllegalStateException("a snapshot is still being written");
        }
        abandoned = false;
        for (int bucket : buckets) {
            pins.put(bucket, new Pin());
        }
    }

    /**
     * Call this before overwriting a bucket. Copies the bucket if the snapshot still needs it. If the pool is exhausted
     * or the bucket is being written, waits for the snapshot thread or until the snapshot is abandoned.
     */
    public synchronized void beforeUpdate(int bucket) throws InterruptedException {
        Pin pin = pins.get(bucket);
        while (pin != null && !abandoned && pin.stage != Stage.COPIED) {
            if (pin.stage == Stage.LIVE && tryCopy(pin, bucket)) {
                return;
            }
            waitCount++;
            waiting = true;
            try {
                wait();
            } finally {
                waiting = false;
            }
            pin = pins.get(bucket);
        }
    }

    private boolean tryCopy(Pin pin, int bucket) {
        ByteBuffer copy = freeBuffers.poll();
        if (copy == null) {
            if (allocated == poolBuckets) {
                return false;
            }
            allocated++;
            copy = AlignedBuffers.allocate(3L * bucketBytes);
        }
        int bytes = memory.weight(bucket).remaining();
        copy.clear();
        copy.put(0, memory.weight(bucket), 0, bytes);
        copy.put(bytes, memory.firstMoment(bucket), 0, bytes);
        copy.put(2 * bytes, memory.secondMoment(bucket), 0, bytes);
        pin.copy = copy;
        pin.stage = Stage.COPIED;
        return true;
    }

    /** Call this before replacing a bucket's state. Fails the snapshot if it still needs the bucket. */
    public synchronized void beforeReplace(int bucket) {
        if (pins.containsKey(bucket)) {
            abandon();
        }
    }

    /** Fails the snapshot in progress, so that it cannot mix states from two different histories. */
    public synchronized void abandon() {
        if (!pins.isEmpty()) {
            abandoned = true;
            notifyAll();
        }
    }

    /** Releases all pins after a snapshot has succeeded or failed. */
    public synchronized void release() {
        for (Pin pin : pins.values()) {
            if (pin.copy != null) {
                freeBuffers.add(pin.copy);
            }
        }
        pins.clear();
        notifyAll();
    }

    /** Whether an update is waiting for the disk now. */
    public boolean isWaiting() {
        return waiting;
    }

    /** The number of times that an update had to wait. */
    public synchronized long waitCount() {
        return waitCount;
    }

    @Override
    public void withBucket(Bucket bucket, SnapshotSink.BucketConsumer consumer) throws IOException {
        Pin pin;
        synchronized (this) {
            pin = pins.get(bucket.ordinal());
            requirePinned(pin, bucket);
            if (pin.stage == Stage.LIVE) {
                pin.stage = Stage.LENT;
            }
        }
        if (pin.stage == Stage.COPIED) {
            int bytes = bucket.length() * Float.BYTES;
            consumer.accept(part(pin.copy, 0, bytes), part(pin.copy, 1, bytes), part(pin.copy, 2, bytes));
        } else {
            int ordinal = bucket.ordinal();
            consumer.accept(memory.weight(ordinal), memory.firstMoment(ordinal), memory.secondMoment(ordinal));
        }
        synchronized (this) {
            requirePinned(pin, bucket);
            pins.remove(bucket.ordinal());
            if (pin.copy != null) {
                freeBuffers.add(pin.copy);
            }
            notifyAll();
        }
    }

    private void requirePinned(Pin pin, Bucket bucket) throws IOException {
        if (pin == null || abandoned) {
            throw new IOException("bucket " + bucket.ordinal() + " changed before its snapshot was written: the disk"
                    + " stalled, or the run changed to another state");
        }
    }

    private static ByteBuffer part(ByteBuffer copy, int index, int bytes) {
        return copy.slice(index * bytes, bytes).order(copy.order());
    }
}
