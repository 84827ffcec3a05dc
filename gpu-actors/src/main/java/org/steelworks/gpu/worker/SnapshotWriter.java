package org.steelworks.gpu.worker;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.progress.StallLimit;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.gpu.state.SnapshotPins;
import org.steelworks.gpu.state.SnapshotSink;

/**
 * Writes one checkpoint snapshot at a time on a background thread. There is no overall timeout as long as buckets keep
 * being written. A stalled write is reported as failed, so that training can continue. Agent thread only.
 */
final class SnapshotWriter implements AutoCloseable {
    /** The minimum time without a written bucket before the disk counts as hung. */
    static final long STALL_NS = 30_000_000_000L;

    /**
     * The extra timeout per parameter for the final fsync, which reports no progress. It assumes a disk speed of 1
     * MB/s.
     */
    private static final long SYNC_NS_PER_ELEMENT = 12_000;
    /** Caps the time counted per tick. A longer gap means that this process was paused, not that the disk stalled. */
    private static final long MAX_TICK_NS = 1_000_000_000L;

    private static final Logger LOG = LoggerFactory.getLogger(SnapshotWriter.class);
    private static final long CLOSE_SECONDS = 5;

    /** The identity and buckets of a snapshot. */
    record Snapshot(RunId run, Member member, long generation, long step, long appliedSteps, List<Bucket> buckets) {}

    private final SnapshotPins pins;
    private final SnapshotSink sink;
    private final Consumer<Runnable> agentExecutor;
    private final ExecutorService thread;
    private final StallLimit stallTimeout = new StallLimit();
    private final AtomicInteger bucketsWritten = new AtomicInteger();
    /** The snapshot that the thread is writing, or null. */
    private Snapshot current;
    /** Receives the current snapshot's outcome. Null once it has been called. */
    private Consumer<WorkerProtocol.PartReport> listener;

    private int lastWritten;
    private long stalledNs;
    private long lastTickNs;

    /** @param agentExecutor runs a task on the agent thread */
    SnapshotWriter(SnapshotPins pins, SnapshotSink sink, Consumer<Runnable> agentExecutor) {
        this.pins = pins;
        this.sink = sink;
        this.agentExecutor = agentExecutor;
        this.thread = Executors.newSingleThreadExecutor(task -> {
            Thread writerThread = new Thread(task, "steel-snapshot");
            writerThread.setDaemon(true);
            return writerThread;
        });
    }

    /** Pins the buckets at once and writes them on the snapshot thread. {@code onFinished} is called once, later. */
    void begin(Snapshot snapshot, Consumer<WorkerProtocol.PartReport> onFinished) {
        if (current != null) {
            agentExecutor.accept(
                    () -> onFinished.accept(failed(snapshot, "the disk has not completed an earlier write")));
            return;
        }
        pins.pin(snapshot.buckets.stream().mapToInt(Bucket::ordinal).toArray());
        current = snapshot;
        listener = onFinished;
        bucketsWritten.set(0);
        lastWritten = 0;
        stalledNs = 0;
        thread.execute(() -> {
            WorkerProtocol.PartReport report = write(snapshot);
            agentExecutor.accept(() -> onWriteEnded(report));
        });
    }

    private WorkerProtocol.PartReport write(Snapshot snapshot) {
        try {
            SnapshotSink.Part part = sink.write(snapshot.step, snapshot.buckets, (bucket, use) -> {
                pins.withBucket(bucket, use);
                bucketsWritten.incrementAndGet();
            });
            return new WorkerProtocol.Saved(
                    snapshot.run,
                    snapshot.member,
                    snapshot.generation,
                    snapshot.step,
                    snapshot.appliedSteps,
                    part.file(),
                    part.bytes(),
                    part.buckets());
        } catch (IOException | RuntimeException e) {
            LOG.warn("snapshot of step {} was not written", snapshot.step, e);
            return failed(snapshot, String.valueOf(e.getMessage()));
        } finally {
            pins.release();
        }
    }

    private void onWriteEnded(WorkerProtocol.PartReport report) {
        current = null;
        stallTimeout.recordInterval(stalledNs);
        if (listener != null && report instanceof WorkerProtocol.Saved) {
            stallTimeout.recordCompletion();
        }
        notifyListener(report);
    }

    private void notifyListener(WorkerProtocol.PartReport report) {
        Consumer<WorkerProtocol.PartReport> callback = listener;
        listener = null;
        if (callback != null) {
            callback.accept(report);
        }
    }

    /** Checks the current write for a stall. Call it every few milliseconds. */
    void tick(long nowNs) {
        long elapsedNs = Math.min(MAX_TICK_NS, nowNs - lastTickNs);
        lastTickNs = nowNs;
        if (listener == null) {
            return;
        }
        if (bucketsWritten.get() != lastWritten) {
            lastWritten = bucketsWritten.get();
            stallTimeout.recordInterval(stalledNs);
            stalledNs = 0;
            return;
        }
        stalledNs += elapsedNs;
        if (stalledNs >= stallTimeout.limitNs(STALL_NS + syncAllowanceNs())) {
            stallTimeout.recordTimeout();
            pins.abandon();
            notifyListener(failed(
                    current, "the disk has written nothing for " + TimeUnit.NANOSECONDS.toSeconds(stalledNs) + " s"));
        }
    }

    private long syncAllowanceNs() {
        return lastWritten < current.buckets.size()
                ? 0
                : SYNC_NS_PER_ELEMENT
                        * current.buckets.stream().mapToLong(Bucket::length).sum();
    }

    private static WorkerProtocol.SaveFailed failed(Snapshot snapshot, String reason) {
        return new WorkerProtocol.SaveFailed(snapshot.run, snapshot.member, snapshot.generation, snapshot.step, reason);
    }

    @Override
    public void close() {
        listener = null;
        thread.shutdown();
        try {
            if (!thread.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS)) {
                LOG.warn("a snapshot is still being written after {} s", CLOSE_SECONDS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
