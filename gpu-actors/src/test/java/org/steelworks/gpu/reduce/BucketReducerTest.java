package org.steelworks.gpu.reduce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicIntegerArray;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.ExchangePlan;
import org.steelworks.core.leaf.LeafRange;
import org.steelworks.core.leaf.LeafTree;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.tensor.PartThreads;

class BucketReducerTest {
    /** A model whose embedding spans more than one bucket. */
    private final ParameterTable table = ParameterTable.of(ModelSpec.builder()
            .vocabSize(9_000)
            .hiddenSize(128)
            .layers(1)
            .maxPositions(64)
            .heads(4, 2)
            .feedForward(FeedForwardSpec.swiGlu(24))
            .tied(true)
            .build());

    private final BucketPlan buckets = BucketPlan.of(table);

    /**
     * Reduces the gradients of four workers with one leaf each. Two of their gradient sums (roots) are in other
     * workers' shared memory, one is local and one is in a receive buffer.
     */
    private List<Object> reduce(int threads) {
        LeafTree tree = new LeafTree(4);
        List<LeafRange> ranges = new ArrayList<>();
        RootMemory roots = new RootMemory(buckets, DType.F32, BufferSource.PRIVATE);
        FakeSharedMemory remoteMemory = new FakeSharedMemory();
        SplittableRandom random = new SplittableRandom(3);
        for (int member = 0; member < 4; member++) {
            ranges.add(new LeafRange(member, member + 1));
            LeafTree.Node node = tree.roots(ranges.get(member)).get(0);
            if (member == 2) {
                roots.putLocal(node, roots.newGradient(table));
            }
            for (int b = 0; b < buckets.size(); b++) {
                int length = buckets.bucket(b).length();
                ByteBuffer destination = member == 2
                        ? roots.local(b, node)
                        : member == 3 ? roots.inbox(b, node) : remoteMemory.allocate((long) length * Float.BYTES);
                for (int i = 0; i < length; i++) {
                    destination.putFloat(Float.BYTES * i, (float) random.nextDouble(-1, 1));
                }
                if (member < 2) {
                    roots.putRemote(b, node, remoteMemory.send(destination));
                }
            }
        }
        List<Object> results = new ArrayList<>();
        ReducedMemory reduced = new ReducedMemory(buckets, roots, BufferSource.PRIVATE);
        try (BucketReducer reducer = new BucketReducer(tree, roots, reduced, threads)) {
            for (int b = 0; b < buckets.size(); b++) {
                BucketReducer.Reduced result =
                        reducer.reduce(b, ExchangePlan.roots(tree, ranges), 2).orElseThrow();
                assertThat(result.digest()).isEqualTo(Digest128.of(reduced.bytes(b)));
                results.add(result);
            }
        }
        return results;
    }

    /**
     * A step may be retried with the same input gradient sums (roots), and other workers' sums must never be modified.
     */
    @ParameterizedTest
    @ValueSource(ints = {2, 3, 4, 5, 7, 8})
    void shouldNotModifyRootsIfTheResultHasADedicatedBuffer(int members) {
        LeafTree tree = new LeafTree(members);
        List<LeafRange> ranges = new ArrayList<>();
        FakeSharedMemory source = new FakeSharedMemory();
        RootMemory roots = new RootMemory(buckets, DType.F32, source);
        int length = buckets.bucket(0).length();
        for (int member = 0; member < members; member++) {
            ranges.add(new LeafRange(member, member + 1));
            LeafTree.Node node = tree.roots(ranges.get(member)).get(0);
            if (member == 0) {
                roots.putLocal(node, roots.newGradient(table));
            }
            ByteBuffer destination = member == 0 ? roots.local(0, node) : roots.inbox(0, node);
            for (int i = 0; i < length; i++) {
                destination.putFloat(Float.BYTES * i, i + member);
            }
        }
        ReducedMemory reduced = new ReducedMemory(buckets, roots, source);
        BitSet all = new BitSet();
        all.set(0, buckets.size());
        reduced.enterGeneration(all);
        try (BucketReducer reducer = new BucketReducer(tree, roots, reduced, 1)) {
            BucketReducer.Reduced first =
                    reducer.reduce(0, ExchangePlan.roots(tree, ranges), 0).orElseThrow();
            float[] mean = new float[length];
            reduced.bytes(0).asFloatBuffer().get(mean);
            for (int i = 0; i < length; i += 997) {
                // whole numbers below 2^24: every sum is exact
                assertThat(mean[i]).isEqualTo((members * (float) i + members * (members - 1) / 2f) / members);
            }
            assertThat(reducer.reduce(0, ExchangePlan.roots(tree, ranges), 0)).contains(first);
        }
    }

    @Test
    void shouldSumAMachinesRootsInTreeOrder() {
        LeafTree tree = new LeafTree(8);
        RootMemory roots = new RootMemory(buckets, DType.F32, new FakeSharedMemory());
        int length = buckets.bucket(0).length();
        float[][] values = new float[4][length];
        List<ExchangePlan.Root> parts = new ArrayList<>();
        SplittableRandom random = new SplittableRandom(5);
        for (int member = 0; member < values.length; member++) {
            LeafTree.Node leaf = new LeafTree.Node(0, member);
            parts.add(new ExchangePlan.Root(leaf, member));
            ByteBuffer inbox = roots.inbox(0, leaf);
            for (int i = 0; i < length; i++) {
                values[member][i] = (float) random.nextDouble(-1, 1);
                inbox.putFloat(Float.BYTES * i, values[member][i]);
            }
        }
        float[] expected = new float[length];
        for (int i = 0; i < length; i++) {
            expected[i] = (values[0][i] + values[1][i]) + (values[2][i] + values[3][i]);
        }
        LeafTree.Node node = new LeafTree.Node(2, 0);

        try (BucketReducer reducer =
                new BucketReducer(tree, roots, new ReducedMemory(buckets, roots, BufferSource.PRIVATE), 2)) {
            assertThat(reducer.sum(0, new ExchangePlan.Sum(node, parts), 4)).isTrue();
        }

        float[] actual = new float[length];
        roots.sumBuffer(0, node).asFloatBuffer().get(actual);
        assertThat(actual).isEqualTo(expected);
    }

    @ParameterizedTest
    @ValueSource(ints = {2, 3, 8})
    void resultsAreBitIdenticalForAnyThreadCount(int threads) {
        assertThat(buckets.size()).isGreaterThan(2);
        assertThat(reduce(threads)).isEqualTo(reduce(1));
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 5})
    void shouldProcessEachPartOnceAndCompleteThemInOrder(int threads) {
        try (PartThreads pool = new PartThreads("test", threads)) {
            for (int parts : new int[] {0, 1, 2, 100}) {
                AtomicIntegerArray callCounts = new AtomicIntegerArray(parts);
                List<Integer> order = new ArrayList<>();
                pool.run(parts, callCounts::incrementAndGet, part -> {
                    assertThat(callCounts.get(part)).isOne();
                    order.add(part);
                });
                assertThat(order).hasSize(parts).isSorted();
            }
        }
    }

    @Test
    void shouldRethrowOnlyAfterAllThreadsFinish() {
        try (PartThreads pool = new PartThreads("test", 4)) {
            for (int failingPart = 0; failingPart < 50; failingPart++) {
                int part = failingPart;
                AtomicIntegerArray running = new AtomicIntegerArray(1);
                assertThatThrownBy(() -> pool.run(
                                50,
                                number -> {
                                    running.incrementAndGet(0);
                                    try {
                                        if (number == part) {
                                            throw new IllegalStateException("part " + number);
                                        }
                                        Thread.onSpinWait();
                                    } finally {
                                        running.decrementAndGet(0);
                                    }
                                },
                                number -> {}))
                        .hasStackTraceContaining("part " + part);
                assertThat(running.get(0)).isZero();
            }
        }
    }
}
