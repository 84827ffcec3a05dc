package org.steelworks.data.feed;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Function;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentTerminationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.aeron.ChunkSink;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.DataPlaneLost;
import org.steelworks.core.frame.CreditFrame;
import org.steelworks.core.frame.FrameKey;
import org.steelworks.core.frame.FrameKind;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.data.feed.FeedCounters.Counter;
import org.steelworks.data.shard.BlockSource;

/**
 * The duty cycle of a {@link FeedAgent}: handles commands and requests, starts shard reads, and sends blocks.
 *
 * <p>A run with an unreadable shard is dropped immediately. A lost data plane, for example after a long process pause,
 * is reopened. Any other error stops the agent and fails all its runs.
 */
final class FeedDutyCycle implements Agent, ChunkSink {
    private static final Logger LOG = LoggerFactory.getLogger(FeedDutyCycle.class);
    private static final int CREDIT_BYTES =
            new CreditFrame(new LeafRange(0, 0), 0, 0).encode().capacity();

    /**
     * Longer than the media driver's default {@code client-timeout} of 10 s, after which it frees an unresponsive
     * client's port.
     */
    private static final long REOPEN_TIMEOUT_NS = 12_000_000_000L;

    private static final long REOPEN_PAUSE_NS = 200_000_000L;

    private final FeedInbox inbox;
    private final FeedLimits limits;
    private final LeafReader reader;
    private final FeedCounters counters;
    private final Function<ChunkSink, DataPlane> planeFactory;
    private final Map<Long, FeedRun> runs = new HashMap<>();
    private final Map<Long, Failure> failures = new HashMap<>();
    private volatile DataPlane plane;
    private FeedPeers peers;
    private String shutdownReason = "the feed of this node was closed; start its node again";

    /** A data error that stopped a run. */
    private record Failure(BlockSource source, String reason) {}

    FeedDutyCycle(
            Function<ChunkSink, DataPlane> planeFactory, FeedInbox inbox, FeedLimits limits, FeedCounters counters) {
        this.inbox = inbox;
        this.limits = limits;
        this.reader = new LeafReader(limits.readerThreads());
        this.counters = counters;
        this.planeFactory = planeFactory;
        this.plane = planeFactory.apply(this);
        this.peers = new FeedPeers(plane);
    }

    DataPlane plane() {
        return plane;
    }

    @Override
    public int doWork() {
        try {
            return work();
        } catch (RuntimeException | Error e) {
            String cause = e instanceof DataPlaneLost ? e.getMessage() : e.toString();
            shutdownReason = "the feed of this node ended: " + cause;
            List<FeedRun> served = new ArrayList<>(runs.values());
            runs.clear();
            served.forEach(run -> run.failureHandler().accept(shutdownReason));
            throw new AgentTerminationException(e);
        }
    }

    private int work() {
        try {
            // Poll the data plane first, so that its loss is detected before a command is dequeued.
            return plane.doWork() + takeCommands() + reader.poll() + send();
        } catch (DataPlaneLost lost) {
            runs.values().forEach(FeedRun::retire);
            plane.close();
            plane = reopen(lost);
            peers = new FeedPeers(plane);
            List<FeedRun> served = new ArrayList<>(runs.values());
            runs.clear();
            served.forEach(run -> startRun(run.order(), run.failureHandler(), null));
            LOG.warn("the feed lost its media driver, for example because its process was paused, and has "
                    + "reconnected");
            return 1;
        }
    }

    private DataPlane reopen(DataPlaneLost lost) {
        long lostNs = System.nanoTime();
        while (true) {
            try {
                return planeFactory.apply(this);
            } catch (DataPlaneLost retryFailure) {
                if (System.nanoTime() - lostNs > REOPEN_TIMEOUT_NS
                        || Thread.currentThread().isInterrupted()) {
                    lost.addSuppressed(retryFailure);
                    throw lost;
                }
                LockSupport.parkNanos(REOPEN_PAUSE_NS);
            }
        }
    }

    private int takeCommands() {
        int taken = 0;
        for (FeedInbox.Command command = inbox.poll(); command != null; command = inbox.poll()) {
            if (command instanceof FeedInbox.Serve serve) {
                serve(serve.order(), serve.onFailure());
            } else if (command instanceof FeedInbox.Stop stop) {
                stop(stop);
            }
            taken++;
        }
        return taken;
    }

    private void serve(FeedAssignment assignment, Consumer<String> onFailure) {
        long tag = assignment.run().tag();
        FeedRun current = runs.get(tag);
        Failure failure = failures.get(tag);
        if (failure != null && failure.source() == assignment.source()) {
            onFailure.accept(failure.reason());
        } else if (current != null && !current.order().run().equals(assignment.run())) {
            onFailure.accept("run " + assignment.run() + " has the same tag as run "
                    + current.order().run() + ", which is being fed: give it another name");
        } else if (current == null || current.order().generation() < assignment.generation()) {
            failures.remove(tag);
            startRun(assignment, onFailure, current);
        }
    }

    private void startRun(FeedAssignment assignment, Consumer<String> onFailure, FeedRun current) {
        long tag = assignment.run().tag();
        try {
            plane.cancelOlder(tag, assignment.generation());
            FeedRun next = new FeedRun(assignment, onFailure, limits, counters, buffers(assignment, current), reader);
            peers.acquire(assignment.members(), assignment.endpoints());
            runs.put(tag, next);
        } catch (IllegalArgumentException | OutOfMemoryError e) {
            removeRun(tag);
            onFailure.accept("generation " + assignment.generation() + " of run " + assignment.run()
                    + " cannot be fed: " + e.getMessage());
            return;
        }
        plane.accept(tag, assignment.generation());
        if (current != null) {
            current.retire();
            peers.release(current.order().members());
        }
        LOG.info(
                "feeding generation {} of run {} to {}",
                assignment.generation(),
                assignment.run(),
                assignment.members());
    }

    private BlockBuffers buffers(FeedAssignment assignment, FeedRun current) {
        if (current != null && current.buffers().bytes() == assignment.leafBytes()) {
            return current.buffers();
        }
        return new BlockBuffers(limits.bufferCountFor(assignment.leafBytes()), assignment.leafBytes());
    }

    private void stop(FeedInbox.Stop stop) {
        FeedRun current = runs.get(stop.run().tag());
        if (current == null || current.order().run().equals(stop.run())) {
            removeRun(stop.run().tag());
            failures.remove(stop.run().tag());
        }
        stop.done().complete(null);
    }

    private void removeRun(long tag) {
        plane.leave(tag);
        FeedRun removed = runs.remove(tag);
        if (removed != null) {
            removed.retire();
            peers.release(removed.order().members());
        }
    }

    private int send() {
        int sent = 0;
        List<FeedRun> unreadable = new ArrayList<>();
        for (FeedRun run : runs.values()) {
            try {
                sent += run.send(plane);
            } catch (IOException e) {
                String reason = String.valueOf(e.getMessage());
                failures.put(run.order().run().tag(), new Failure(run.order().source(), reason));
                unreadable.add(run);
            }
        }
        for (FeedRun run : unreadable) {
            long tag = run.order().run().tag();
            removeRun(tag);
            run.failureHandler().accept(failures.get(tag).reason());
        }
        return sent + unreadable.size();
    }

    @Override
    public ByteBuffer destination(FrameKey key, int totalLength) {
        FeedRun run = runs.get(key.runTag());
        boolean isValidCredit =
                key.kind() == FrameKind.CREDIT && totalLength == CREDIT_BYTES && run != null && run.isFromMember(key);
        return isValidCredit ? ByteBuffer.allocate(CREDIT_BYTES) : null;
    }

    @Override
    public void onComplete(FrameKey key, ByteBuffer buffer) {
        FeedRun run = runs.get(key.runTag());
        if (run != null && run.isFromMember(key)) {
            CreditFrame.decode(buffer)
                    .ifPresentOrElse(
                            credit -> run.onCredit(key.sender(), credit), () -> counters.add(Counter.MALFORMED));
        }
    }

    @Override
    public String roleName() {
        return "feed-" + plane.endpoint().stream();
    }

    @Override
    public void onClose() {
        runs.clear();
        reader.close();
        inbox.end(shutdownReason);
        plane.close();
    }
}
