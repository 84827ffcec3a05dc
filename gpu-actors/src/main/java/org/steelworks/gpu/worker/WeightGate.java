package org.steelworks.gpu.worker;

import java.util.BitSet;
import java.util.List;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.gpu.model.ComputeCancelled;

/**
 * Lets a step start while the weights of buckets held by other members are still arriving. The device thread blocks
 * before each incomplete section. The agent thread's writes before {@link #markArrived} are visible to the device thread.
 */
final class WeightGate {
    private final List<List<Bucket>> bucketsBySection;
    private final BitSet pendingBuckets;
    private boolean cancelled;
    private boolean waiting;
    private long waitedNs;

    /**
     * @param bucketsBySection buckets of each section
     * @param pendingBuckets buckets whose weights have not arrived
     */
    WeightGate(List<List<Bucket>> bucketsBySection, BitSet pendingBuckets) {
        this.bucketsBySection = bucketsBySection;
        this.pendingBuckets = (BitSet) pendingBuckets.clone();
    }

    /** Marks a bucket's weights as fully received. Agent thread only. */
    synchronized void markArrived(int bucket) {
        pendingBuckets.clear(bucket);
        notifyAll();
    }

    /** Cancels the computation and ends any wait. Agent thread only. */
    synchronized void cancel() {
        cancelled = true;
        notifyAll();
    }

    /**
     * Blocks until a section's weights are complete or {@link #cancel} is called, which happens whenever a generation
     * ends. Device thread only.
     *
     * @throws ComputeCancelled if the computation was cancelled
     */
    synchronized void await(int section) {
        while (!cancelled && !isComplete(section)) {
            long startNs = System.nanoTime();
            try {
                waiting = true;
                wait();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new ComputeCancelled("section " + section + ": the device thread was interrupted");
            } finally {
                waiting = false;
                waitedNs += System.nanoTime() - startNs;
            }
        }
        if (cancelled) {
            throw new ComputeCancelled("section " + section);
        }
    }

    /** Whether the device thread is waiting here for weights. */
    synchronized boolean isWaiting() {
        return waiting;
    }

    synchronized long waitedNs() {
        return waitedNs;
    }

    private boolean isComplete(int section) {
        if (!pendingBuckets.isEmpty()) {
            for (Bucket bucket : bucketsBySection.get(section)) {
                if (pendingBuckets.get(bucket.ordinal())) {
                    return false;
                }
            }
        }
        return true;
    }
}
