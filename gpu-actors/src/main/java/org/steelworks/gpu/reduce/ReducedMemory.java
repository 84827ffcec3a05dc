package org.steelworks.gpu.reduce;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import org.steelworks.core.aeron.RemoteItem;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;

/**
 * Stores each bucket's reduced gradient until its step is applied. A bucket is in this member's first root, in a
 * dedicated buffer that other members of this machine read, or in such a buffer of the bucket's primary.
 *
 * <p>The first root can be reused, because it has already been sent or summed when the reduced bucket exists. However,
 * the next leaf overwrites it even if other members have not applied the step yet. Buckets that others read therefore
 * get a dedicated buffer, whether they were reduced here or received for the whole machine.
 *
 * <p>Only the next reduction overwrites that buffer. It needs roots from all members, which they compute only after
 * applying the previous step. A reader that is no longer a member finds the buffer invalidated and discards its result.
 *
 * <p>The device thread takes and drops buckets. They are reduced by that thread or during its backward pass, and
 * received on the agent thread.
 */
public final class ReducedMemory implements AutoCloseable {
    private final BucketPlan buckets;
    private final RootMemory roots;
    private final BufferSource source;
    /** The dedicated buffers, only for buckets that others read or have read from this member. */
    private final Map<Integer, ByteBuffer> dedicatedBuffers = new HashMap<>();
    /** Views of buckets in their primaries' memory. */
    private final Map<Integer, RemoteItem.View> remoteViews = new HashMap<>();
    /** The buckets that other members read. */
    private BitSet readByOthers = new BitSet();
    /** Whether shared memory can hold all buffers that are not allocated yet, or null until checked. */
    private Boolean hasCapacity;
    /** The buckets currently stored in {@link #dedicatedBuffers}. */
    private final BitSet inSharedBuffer = new BitSet();

    /**
     * @param roots provides the first local root, whose memory is reused
     * @param source allocates memory that other members can read
     */
    public ReducedMemory(BucketPlan buckets, RootMemory roots, BufferSource source) {
        this.buckets = buckets;
        this.roots = roots;
        this.source = source;
    }

    /** @param sharedBuckets buckets that other members of this machine get from this one */
    public synchronized void enterGeneration(BitSet sharedBuckets) {
        readByOthers = (BitSet) sharedBuckets.clone();
        hasCapacity = null;
    }

    /**
     * Returns the destination for a bucket's reduction and invalidates earlier readers of it. Null before the first
     * step.
     */
    synchronized ByteBuffer reductionBuffer(int bucket) {
        ByteBuffer localRoot = roots.firstLocal(bucket);
        if (localRoot == null) {
            return null;
        }
        // If peers cannot map this member's memory, they receive a copy, so no dedicated buffer is needed.
        boolean dedicated = readByOthers.get(bucket) && source.isShared(localRoot);
        inSharedBuffer.set(bucket, dedicated);
        if (!dedicated) {
            return localRoot;
        }
        ByteBuffer memory = dedicatedBuffers.computeIfAbsent(
                bucket, b -> hasCapacity() ? source.allocate(bytesOf(b)) : AlignedBuffers.allocate(bytesOf(b)));
        source.invalidate(memory);
        return memory.duplicate().order(memory.order());
    }

    /** Checks the capacity for all buffers at once, so that they do not gradually exhaust shared memory. */
    private boolean hasCapacity() {
        if (hasCapacity == null) {
            hasCapacity = source.hasSharedCapacity(readByOthers.stream()
                    .filter(bucket -> !dedicatedBuffers.containsKey(bucket))
                    .mapToLong(this::bytesOf)
                    .sum());
        }
        return hasCapacity;
    }

    private long bytesOf(int bucket) {
        return (long) buckets.bucket(bucket).length() * roots.dtype().bytes();
    }

    /** Returns the receive buffer for a bucket from its primary, or null before this worker's first step. */
    public synchronized ByteBuffer receiveBuffer(int bucket) {
        releaseBucket(bucket);
        return reductionBuffer(bucket);
    }

    /**
     * Opens a view of a bucket in its primary's memory. It stays readable even if the primary exits.
     *
     * @return whether the bucket is still valid
     */
    public synchronized boolean attachRemote(int bucket, RemoteItem item) {
        RemoteItem.View view = item.open();
        if (view == null) {
            return false;
        }
        if (!view.intact()) {
            view.close();
            return false;
        }
        releaseBucket(bucket);
        remoteViews.put(bucket, view);
        return true;
    }

    private void releaseBucket(int bucket) {
        inSharedBuffer.clear(bucket);
        RemoteItem.View previous = remoteViews.remove(bucket);
        if (previous != null) {
            previous.close();
        }
    }

    /** Returns a view of a reduced bucket, which the caller must not modify. */
    public synchronized ByteBuffer bytes(int bucket) {
        RemoteItem.View remote = remoteViews.get(bucket);
        if (remote != null) {
            return remote.bytes();
        }
        ByteBuffer memory = inSharedBuffer.get(bucket) ? dedicatedBuffers.get(bucket) : roots.firstLocal(bucket);
        return memory.duplicate().order(memory.order());
    }

    /** Hands these buckets over to an update, which must close the result. {@link #releaseAll} does not affect it. */
    public synchronized ReducedGradient take(int... takenBuckets) {
        Map<Integer, ByteBuffer> bytes = new HashMap<>();
        for (int bucket : takenBuckets) {
            bytes.put(bucket, bytes(bucket));
        }
        ReducedGradient gradient = new ReducedGradient(bytes, Map.copyOf(remoteViews));
        remoteViews.clear();
        return gradient;
    }

    /** Releases all reduced buckets after they were applied or abandoned. Device thread only. */
    public synchronized void releaseAll() {
        remoteViews.values().forEach(RemoteItem.View::close);
        remoteViews.clear();
        inSharedBuffer.clear();
        dedicatedBuffers.keySet().removeIf(bucket -> !readByOthers.get(bucket));
    }

    @Override
    public void close() {
        releaseAll();
    }
}
