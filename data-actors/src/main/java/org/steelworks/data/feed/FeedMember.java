package org.steelworks.data.feed;

import java.util.Comparator;
import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import org.steelworks.core.aeron.PeerId;

/** A bounded, deduplicated queue of one member's outstanding leaf requests, earliest step first. Not thread-safe. */
final class FeedMember {
    /** A request for one leaf. */
    record LeafRequest(long step, int leaf) {}

    /** The result of enqueuing a request. */
    enum EnqueueResult {
        /** The request was queued. */
        QUEUED,
        /** The leaf was already queued or in flight. */
        DUPLICATE,
        /** The queue was full, so this request or one for a later leaf was dropped. */
        QUEUE_FULL
    }

    private final PeerId peer;
    private final int maxWaiting;
    private final TreeSet<LeafRequest> waiting =
            new TreeSet<>(Comparator.comparingLong(LeafRequest::step).thenComparingInt(LeafRequest::leaf));
    private final Set<LeafRequest> inFlight = new HashSet<>();
    private int readsInProgress;
    private int streamCapacity = Integer.MAX_VALUE;

    FeedMember(PeerId peer, int maxWaiting) {
        this.peer = peer;
        this.maxWaiting = maxWaiting;
    }

    PeerId peer() {
        return peer;
    }

    EnqueueResult request(LeafRequest request) {
        if (inFlight.contains(request) || !waiting.add(request)) {
            return EnqueueResult.DUPLICATE;
        }
        if (waiting.size() <= maxWaiting) {
            return EnqueueResult.QUEUED;
        }
        waiting.pollLast();
        return EnqueueResult.QUEUE_FULL;
    }

    /** Returns the earliest requested leaf, or null if there is none. */
    LeafRequest next() {
        return waiting.isEmpty() ? null : waiting.first();
    }

    int waiting() {
        return waiting.size();
    }

    /**
     * Whether another read may start, given the {@code queued} items in the member's stream and the reads in progress.
     */
    boolean hasCapacity(int queued, int maxBuffers) {
        return queued + readsInProgress < Math.min(maxBuffers, streamCapacity);
    }

    /** Records that the stream applied back pressure at {@code queued} items, which limits later read-ahead. */
    void onBackPressure(int queued) {
        streamCapacity = Math.max(1, queued);
    }

    void markInFlight(LeafRequest request) {
        waiting.remove(request);
        inFlight.add(request);
    }

    void readStarted() {
        readsInProgress++;
    }

    void readEnded() {
        readsInProgress--;
    }

    /** Requeues a leaf that the stream rejected. */
    void requeue(LeafRequest request) {
        inFlight.remove(request);
        waiting.add(request);
    }

    /** Marks a leaf as no longer in flight. If it was lost, the member will request it again. */
    void markDone(LeafRequest request) {
        inFlight.remove(request);
    }
}
