package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.RunId;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.WorkerProtocol;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.testkit.Faults;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.state.SnapshotPins;
import org.steelworks.gpu.state.SnapshotSink;

/**
 * Tests stall detection in {@link SnapshotWriter}. The test acts as the agent thread and the clock, and controls when
 * the fake disk writes each bucket.
 */
class SnapshotWriterTest {
    private static final long SECOND = 1_000_000_000L;

    private final RunMemory memory = new RunMemory(
            TinyModels.table("raw_raw_gqa2"),
            BucketPlan.of(TinyModels.table("raw_raw_gqa2")),
            TrainSpec.Precision.FP32);
    private final List<Bucket> buckets = memory.buckets().buckets();
    private final Semaphore writePermits = new Semaphore(0);
    private final Semaphore completedWrites = new Semaphore(0);
    private final LinkedBlockingQueue<Runnable> agentTasks = new LinkedBlockingQueue<>();
    private final List<WorkerProtocol.PartReport> reports = new ArrayList<>();
    private final SnapshotWriter writer = new SnapshotWriter(
            new SnapshotPins(memory, 0.01),
            (step, snapshotBuckets, bucketSource) -> {
                for (Bucket bucket : snapshotBuckets) {
                    writePermits.acquireUninterruptibly();
                    bucketSource.withBucket(bucket, (weights, firstMoment, secondMoment) -> {});
                    completedWrites.release();
                }
                return new SnapshotSink.Part("part", 0, List.of());
            },
            agentTasks::add);
    private long nowNs;

    @AfterEach
    void close() {
        writePermits.release(buckets.size());
        writer.close();
    }

    private void begin(long step) {
        Member member = new Member(new WorkerId("node", 0), 1);
        writer.begin(new SnapshotWriter.Snapshot(new RunId("run"), member, 1, step, step, buckets), reports::add);
    }

    private void advance(int seconds) {
        for (int i = 0; i < seconds; i++) {
            nowNs += SECOND;
            writer.tick(nowNs);
        }
    }

    private void runAgentTask() throws InterruptedException {
        agentTasks.poll(20, TimeUnit.SECONDS).run();
    }

    @Test
    void shouldNotTimeOutWhileAWriteMakesProgress() throws Exception {
        begin(1);
        int seconds = 20;
        for (int bucket = 0; bucket < buckets.size(); bucket++) {
            advance(seconds);
            seconds *= 2;
            writePermits.release();
            assertThat(completedWrites.tryAcquire(20, TimeUnit.SECONDS)).isTrue();
        }
        runAgentTask();

        assertThat(nowNs).isGreaterThan(10 * SnapshotWriter.STALL_NS);
        assertThat(reports).singleElement().isInstanceOf(WorkerProtocol.Saved.class);
    }

    @Test
    @Faults(49)
    void shouldFailAStalledWriteOnceAndRejectTheNextImmediately() throws Exception {
        begin(1);
        advance(30);
        begin(2);
        runAgentTask();
        writePermits.release();
        runAgentTask();

        assertThat(reports)
                .map(report -> report.step() + ": " + ((WorkerProtocol.SaveFailed) report).reason())
                .containsExactly(
                        "1: the disk has written nothing for 30 s", "2: the disk has not completed an earlier write");
    }
}
