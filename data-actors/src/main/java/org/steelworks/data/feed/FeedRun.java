package org.steelworks.data.feed;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.SendListener;
import org.steelworks.core.aeron.SendResult;
import org.steelworks.core.frame.CreditFrame;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.data.feed.FeedCounters.Counter;
import org.steelworks.data.feed.FeedMember.LeafRequest;

/**
 * Serves token blocks to the workers of one generation of a run. Members are served round-robin, and each has a buffer
 * quota, so a stalled member cannot block others. Not thread-safe.
 */
final class FeedRun {
    private final FeedAssignment order;
    private final Consumer<String> failureHandler;
    private final LeafReader reader;
    private final FeedCounters counters;
    private final BlockBuffers buffers;
    private final List<FeedMember> members = new ArrayList<>();
    private final int maxQueuedPerMember;
    private final int buffersPerMember;
    private int roundRobinIndex;
    private IOException failure;

    /** Also read by the reader threads. */
    private volatile boolean retired;

    FeedRun(
            FeedAssignment order,
            Consumer<String> failureHandler,
            FeedLimits limits,
            FeedCounters counters,
            BlockBuffers buffers,
            LeafReader reader) {
        this.order = order;
        this.failureHandler = failureHandler;
        this.reader = reader;
        this.counters = counters;
        this.buffers = buffers;
        this.maxQueuedPerMember = limits.requestQueueCapacity(order.plan().leaves());
        order.members().forEach(peer -> members.add(new FeedMember(peer, maxQueuedPerMember)));
        this.buffersPerMember = Math.max(1, buffers.count() / Math.max(1, members.size()));
    }

    FeedAssignment order() {
        return order;
    }

    Consumer<String> failureHandler() {
        return failureHandler;
    }

    BlockBuffers buffers() {
        return buffers;
    }

    /** Whether a request comes from a member of this generation. */
    boolean isFromMember(FrameKey key) {
        return key.generation() == order.generation() && key.sender() >= 0 && key.sender() < members.size();
    }

    /** Queues a member's requests. A range larger than the queue is truncated to its earliest leaves. */
    void onCredit(int sender, CreditFrame credit) {
        LeafRange leaves = credit.leaves();
        boolean mixesValidationAndTraining =
                credit.firstStep() == FeedAssignment.VALIDATION_STEP && credit.endStep() > credit.firstStep() + 1;
        if (mixesValidationAndTraining || leaves.to() > order.leaves(credit.firstStep())) {
            counters.add(Counter.MALFORMED);
            return;
        }
        FeedMember member = members.get(sender);
        int remaining = maxQueuedPerMember;
        for (long step = credit.firstStep(); step < credit.endStep() && remaining > 0 && leaves.size() > 0; step++) {
            for (int leaf = leaves.from(); leaf < leaves.to() && remaining > 0; leaf++) {
                request(member, new LeafRequest(step, leaf));
                remaining--;
            }
        }
    }

    private void request(FeedMember member, LeafRequest request) {
        counters.add(Counter.ASKED);
        switch (member.request(request)) {
            case QUEUED -> {}
            case DUPLICATE -> counters.add(Counter.REPEATED);
            case QUEUE_FULL -> counters.add(Counter.TURNED_AWAY);
        }
    }

    /** Ends this generation. Reads in progress release their buffers without sending. */
    void retire() {
        retired = true;
    }

    /**
     * Starts reading requested leaves while streams and buffers have capacity. Each leaf is sent once it is read.
     *
     * @return the number of reads started
     * @throws IOException if a shard is unreadable or has changed
     */
    int send(DataPlane plane) throws IOException {
        int started = 0;
        int idleMembers = 0;
        while (failure == null && idleMembers < members.size()) {
            roundRobinIndex = (roundRobinIndex + 1) % members.size();
            if (readNext(plane, members.get(roundRobinIndex))) {
                started++;
                idleMembers = 0;
            } else {
                idleMembers++;
            }
        }
        if (failure != null) {
            throw failure;
        }
        return started;
    }

    private boolean readNext(DataPlane plane, FeedMember member) {
        LeafRequest request = member.next();
        if (request == null
                || buffers.free() == 0
                || !plane.connected(member.peer())
                || !member.hasCapacity(plane.queued(member.peer()), buffersPerMember)) {
            return false;
        }
        ByteBuffer bytes = buffers.acquire();
        member.markInFlight(request);
        member.readStarted();
        Consumer<Throwable> onComplete = error -> onRead(plane, member, request, bytes, error);
        try {
            reader.read(
                    order.source(request.step()),
                    order.samples(request.step(), request.leaf()),
                    bytes,
                    () -> !retired,
                    onComplete);
        } catch (RuntimeException e) {
            onComplete.accept(e);
        }
        return true;
    }

    private void onRead(DataPlane plane, FeedMember member, LeafRequest request, ByteBuffer bytes, Throwable error) {
        member.readEnded();
        if (error != null && failure == null) {
            failure = error instanceof IOException ioError
                    ? ioError
                    : new IOException(
                            "the samples of step " + request.step() + ", leaf " + request.leaf() + " of run "
                                    + order.run() + " cannot be read (" + error + "); report this with the run's log",
                            error);
        }
        if (retired || failure != null) {
            buffers.release(bytes);
        } else {
            counters.add(Counter.READ);
            sendLeaf(plane, member, request, bytes);
        }
    }

    private void sendLeaf(DataPlane plane, FeedMember member, LeafRequest request, ByteBuffer bytes) {
        FrameKey key =
                FrameKey.block(order.run().tag(), order.generation(), request.step(), FrameKey.NONE, request.leaf());
        SendResult result = plane.send(member.peer(), key, bytes, 0, bytes.limit(), (sent, outcome) -> {
            buffers.release(bytes);
            member.markDone(request);
            counters.add(outcome == SendListener.Outcome.LOGGED ? Counter.LOGGED : Counter.DROPPED);
        });
        if (result == SendResult.SENT) {
            return;
        }
        buffers.release(bytes);
        member.requeue(request);
        if (result == SendResult.BACK_PRESSURED) {
            member.onBackPressure(plane.queued(member.peer()));
        }
    }
}
