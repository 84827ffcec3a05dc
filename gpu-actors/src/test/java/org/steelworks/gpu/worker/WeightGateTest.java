package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.ComputeCancelled;

class WeightGateTest {
    private final ParameterTable table = TinyModels.table("raw_raw_gqa2");
    private final List<List<Bucket>> sections = BucketPlan.of(table).bySection(table);
    private final BitSet pendingBuckets = new BitSet();
    private final int embeddingBucket = sections.get(0).get(0).ordinal();
    private final int layerBucket = sections.get(1).get(0).ordinal();
    private WeightGate gate;

    @BeforeEach
    void createGate() {
        pendingBuckets.set(embeddingBucket);
        pendingBuckets.set(layerBucket);
        gate = new WeightGate(sections, pendingBuckets);
    }

    @Test
    void shouldUnblockOneSectionWhileAnotherIsPending() throws Exception {
        CompletableFuture<Void> waiter = waitFor(0);
        gate.markArrived(layerBucket + 1);
        assertThat(waiter).isNotDone();
        gate.markArrived(embeddingBucket);
        waiter.get(30, TimeUnit.SECONDS);
        assertThat(waitFor(1)).isNotDone();
    }

    @Test
    void shouldOpenImmediatelyIfNothingIsAwaited() throws Exception {
        gate.markArrived(embeddingBucket);
        gate.markArrived(layerBucket);
        for (int section = 0; section < sections.size(); section++) {
            waitFor(section).get(30, TimeUnit.SECONDS);
        }
    }

    @Test
    void shouldFailAllWaitersOnCancel() {
        CompletableFuture<Void> waiter = waitFor(1);
        gate.cancel();
        assertThatThrownBy(() -> waiter.get(30, TimeUnit.SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(ComputeCancelled.class);
        assertThatThrownBy(() -> gate.await(2)).isInstanceOf(ComputeCancelled.class);
    }

    @Test
    void shouldCopyTheAwaitedSet() {
        pendingBuckets.clear();
        assertThat(waitFor(0)).isNotDone();
    }

    private CompletableFuture<Void> waitFor(int section) {
        return CompletableFuture.runAsync(() -> gate.await(section), task -> {
            Thread thread = new Thread(task, "device of this test");
            thread.setDaemon(true);
            thread.start();
        });
    }
}
