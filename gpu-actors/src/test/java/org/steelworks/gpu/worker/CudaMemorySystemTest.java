package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.StandIn;

/**
 * Tests that heap and pinned memory do not grow in a long run on the simulated GPU while workers leave and join. For
 * the long version, pass {@code -Dsteel.cuda.micro-batches=200000 -Dsteel.cuda.losses=20}.
 */
@Tag("cuda")
@Tag("stand-in")
@StandIn.OnlyCounting
class CudaMemorySystemTest {
    private static final int MICRO_BATCHES = Integer.getInteger("steel.cuda.micro-batches", 4_500);
    private static final int KILLS = Integer.getInteger("steel.cuda.losses", 2);

    /**
     * With six leaves, each worker holds one partial gradient sum if there are three workers, and two sums with two workers.
     */
    private static final int LEAVES = 6;

    /**
     * Gives at least twelve steps per killed worker, but few enough in total that the stored decisions barely affect
     * the heap.
     */
    private static final int ACCUMULATE = Math.max(1, Math.min(25, MICRO_BATCHES / (12 * LEAVES * KILLS)));

    private static final int STEPS_PER_KILL = Math.max(12, MICRO_BATCHES / (LEAVES * ACCUMULATE * KILLS) + 1);

    private record MemorySample(long step, double pinnedBytes, double deviceBytes) {}

    @Test
    void shouldNotLeakHeapOrPinnedMemory() throws Exception {
        double pinnedBefore = StandIn.stats().get("locked bytes");
        List<MemorySample> readings = new ArrayList<>();
        long firstHeap = 0;
        long lastHeap;
        try (LocalRun run = new LocalRun(setup(), 3, 2)) {
            run.runUntil(1);
            // The first round is a warm-up that loads classes and allocates buffers for two partial sums.
            for (int round = 0; round <= KILLS; round++) {
                long end = run.decisions.size() + (round == 0 ? 0L : STEPS_PER_KILL);
                run.kill(2, round + 1);
                runIntoNextGeneration(run);
                run.start(2, round + 2);
                runIntoNextGeneration(run);
                runSteps(run, end - run.decisions.size());
                firstHeap = round == 0 ? usedHeapBytes(run) : firstHeap;
                double pinnedBytes = pinnedBytesBetweenAudits(run);
                readings.add(new MemorySample(
                        run.decisions.size(), pinnedBytes, StandIn.stats().get("device bytes")));
            }
            StandIn.resetCounters();
            lastHeap = usedHeapBytes(run);
            StandIn.Stats steady = StandIn.stats();
            assertThat(steady.get("locked bytes up")).as("weights").isPositive();
            assertThat(steady.get("locked bytes down")).as("gradients").isPositive();
            assertThat(steady.get("pageable bytes down"))
                    .as("only 8-byte loss values use pageable memory")
                    .isLessThanOrEqualTo(8 * steady.get("waits"));
        }

        MemorySample first = readings.get(0);
        MemorySample last = readings.get(KILLS);
        long microBatches = (last.step - first.step) * LEAVES * ACCUMULATE;
        System.out.printf(
                "%d micro-batches and %d worker kills: heap from %d to %d bytes, %s%n",
                microBatches, KILLS, firstHeap, lastHeap, readings);
        assertThat(microBatches).isGreaterThanOrEqualTo(MICRO_BATCHES);
        assertThat(readings).extracting(MemorySample::pinnedBytes).containsOnly(first.pinnedBytes);
        assertThat(first.pinnedBytes).isGreaterThan(pinnedBefore);
        assertThat(StandIn.stats().get("locked bytes")).as("after the run").isEqualTo(pinnedBefore);
        // The caching allocator grows and shrinks in blocks of 2 and 20 MB, and cuBLAS uses 32 MB per thread.
        assertThat(last.deviceBytes).isLessThan(first.deviceBytes + 100e6);
        // This test keeps each step's decision, and workers keep the last 4,096. Leaking one object per micro-batch
        // would add 16 bytes each time.
        assertThat(lastHeap - firstHeap).isLessThan((1 << 20) + 10 * microBatches);
    }

    /**
     * Runs at least {@code count} steps and continues while a stop is pending. This thread drives the coordinator,
     * which would otherwise miss the workers' stop reports.
     */
    private static void runSteps(LocalRun run, long count) throws InterruptedException {
        for (long i = 0; i < count || run.events.get(run.events.size() - 1).startsWith("STOPPING"); i++) {
            run.runUntil(run.decisions.size() + 1L);
        }
    }

    /** Runs until a new generation has completed three more steps. */
    private static void runIntoNextGeneration(LocalRun run) throws InterruptedException {
        long before = generationCount(run);
        while (generationCount(run) == before) {
            runSteps(run, 1);
        }
        runSteps(run, 3);
    }

    private static long generationCount(LocalRun run) {
        return run.events.stream()
                .filter(event -> event.startsWith("GENERATION"))
                .count();
    }

    /** Every third step is audited, and an audit pins one more vector while it lasts. */
    private static double pinnedBytesBetweenAudits(LocalRun run) throws InterruptedException {
        double bytes = Double.MAX_VALUE;
        for (int i = 0; i < 6; i++) {
            runSteps(run, 1);
            bytes = Math.min(bytes, StandIn.stats().get("locked bytes"));
        }
        return bytes;
    }

    /**
     * Returns the minimum of four heap measurements. Objects with cleaners survive one garbage collection, and the serial
     * collector removes all dead objects only in every fourth.
     */
    private static long usedHeapBytes(LocalRun run) throws InterruptedException {
        long usedHeapBytes = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) {
            runSteps(run, 1);
            System.gc();
            // The current usage would include what the running workers have allocated since the collection.
            long survivingBytes = ManagementFactory.getMemoryPoolMXBeans().stream()
                    .filter(pool -> pool.getType() == MemoryType.HEAP)
                    .mapToLong(pool -> pool.getCollectionUsage().getUsed())
                    .sum();
            usedHeapBytes = Math.min(usedHeapBytes, survivingBytes);
        }
        return usedHeapBytes;
    }

    private static RunSetup setup() {
        ModelSpec model = ModelSpec.builder()
                .vocabSize(64)
                .hiddenSize(8)
                .layers(1)
                .maxPositions(8)
                .heads(1, 1)
                .feedForward(FeedForwardSpec.swiGlu(8))
                .build();
        TrainSpec train = TrainSpec.builder()
                .steps(Integer.MAX_VALUE)
                .globalBatch(LEAVES * ACCUMULATE)
                .microBatch(1)
                .accumulate(ACCUMULATE)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1.0))
                .precision(TrainSpec.Precision.BF16_MIXED)
                .seed(1)
                .device(TrainSpec.Device.CUDA)
                .build();
        return new RunSetup(new RunId("cuda"), model, train, 8, "", "", Long.MAX_VALUE, 0);
    }
}
