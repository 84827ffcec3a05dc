package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.jna.Pointer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.spec.TrainSpec.Precision;
import org.steelworks.gpu.fixture.StandIn;

/** Tests the workers of a machine that load their GPUs from one copy of the weights. One worker is the reference. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(600)
class CudaSharedWeightsSystemTest {
    private static final ModelSpec MODEL = ModelSpec.builder()
            .vocabSize(61)
            .hiddenSize(16)
            .layers(2)
            .maxPositions(8)
            .heads(2, 2)
            .feedForward(FeedForwardSpec.swiGlu(24))
            .build();

    private final Set<FaultPoint> reached = ConcurrentHashMap.newKeySet();

    private record Result(List<Decision> decisions, Digest128 state) {}

    @Test
    void shouldKeepItsBitsWhileWorkersAreLostAndJoin() throws Exception {
        RunSetup setup = setup(MODEL, Precision.BF16_MIXED, null, 20);
        Result alone = alone(setup);
        double pinnedBefore = StandIn.stats().get("locked bytes");

        try (LocalRun run = LocalRun.overNetwork(setup, 3, 2, 3, Map.of())) {
            run.faults = reached::add;
            run.runUntil(2);
            assertShared(3);
            run.kill(1, 1);
            run.runUntil(7);
            run.start(1, 2);
            run.runUntil(16);
            run.kill(0, 1);

            assertThat(finish(run)).isEqualTo(alone);
            assertThat(run.bucketLoadCount)
                    .as("no state was loaded twice")
                    .hasValueLessThanOrEqualTo(3 * run.buckets());
        }
        assertThat(mappings()).isEmpty();
        assertThat(StandIn.stats().get("locked bytes")).isEqualTo(pinnedBefore);
    }

    /** In fp32, a holder's compute weights are its master weights. */
    @Test
    void shouldShareOneCopyOnEachMachine() throws Exception {
        RunSetup setup = setup(MODEL, Precision.FP32, null, 10);
        Result alone = alone(setup);

        // With one replica, each machine's relays receive half of the weights from the other machine.
        try (LocalRun run = LocalRun.overNetwork(setup, 4, 1, 2, Map.of())) {
            run.runUntil(2);
            assertThat(mappings().distinct()).hasSize(2);
            StandIn.resetCounters();
            assertThat(finish(run)).isEqualTo(alone);
            assertThat(StandIn.stats().get("locked bytes up"))
                    .as("the shared weights are pinned")
                    .isPositive();
        }
    }

    @Test
    void shouldShareAnAdapterThatMuonUpdates() throws Exception {
        RunSetup setup = setup(MODEL.withLora(LoraSpec.allLinear(MODEL, 4, 8)), Precision.FP32, MuonSpec.DEFAULT, 8);
        Result alone = alone(setup);

        try (LocalRun run = new LocalRun(setup, 2, 2)) {
            run.runUntil(2);
            assertThat(mappings().distinct()).hasSize(1);
            assertThat(finish(run)).isEqualTo(alone);
        }
    }

    @Test
    void shouldCopyWeightsWithoutSharedMemory() throws Exception {
        RunSetup setup = setup(MODEL, Precision.BF16_MIXED, null, 6);
        Result alone = alone(setup);

        try (LocalRun run = new LocalRun(setup, 3, 2, false)) {
            run.faults = reached::add;
            assertThat(finish(run)).isEqualTo(alone);
        }
        assertThat(reached)
                .as("no weights were shared, and every update was awaited")
                .isEmpty();
    }

    /** A worker has four leaves, and only the last writes to the host. A leaf has two backward passes of attention. */
    @Test
    void shouldComputeLeavesWhileReplicasAreUpdated() throws Exception {
        AtomicBoolean released = new AtomicBoolean();
        try (LocalRun run = new LocalRun(setup(MODEL, Precision.BF16_MIXED, null, 3), 2, 2)) {
            run.faults = point -> {
                if (point == FaultPoint.BEFORE_REPLICA_UPDATE) {
                    reached.add(point);
                    await().atMost(Duration.ofMinutes(1)).until(released::get);
                }
            };
            run.awaitIdle(0, 1);
            run.awaitIdle(1, 1);
            StandIn.resetCounters();
            Thread releaser = new Thread(() -> {
                await().atMost(Duration.ofMinutes(1))
                        .until(() -> StandIn.stats().launches("flash_bwd_dq_dk_dv") >= 2 * (8 + 2 * 3));
                released.set(true);
            });
            releaser.start();

            run.runToEnd();

            assertThat(reached)
                    .as("an update that ended only after those leaves")
                    .contains(FaultPoint.BEFORE_REPLICA_UPDATE);
        }
    }

    /** Both workers hold every bucket, and compute the same wrong gradients. */
    @Test
    void shouldFindADamagedCopyInAnAudit() throws Exception {
        try (LocalRun run = new LocalRun(setup(MODEL, Precision.FP32, null, 9), 2, 2)) {
            run.faults = CudaSharedWeightsSystemTest::damage;

            run.runToEnd();

            assertThat(run.pendingRollbackReason()).contains("weights");
            assertThat(run.decisions).hasSizeLessThan(3);
        }
    }

    /** Keeps the first shared weight at 1. It follows a page of header, and its file has no name any more. */
    private static void damage(FaultPoint point) {
        if (point == FaultPoint.AFTER_SHARING_WEIGHTS) {
            String mapping = mappingLines().findFirst().orElseThrow();
            new Pointer(Long.parseUnsignedLong(mapping.substring(0, mapping.indexOf('-')), 16)).setFloat(4096, 1);
        }
    }

    private void assertShared(int workers) {
        assertThat(mappings().distinct()).singleElement().asString().endsWith("(deleted)");
        assertThat(mappings().count()).isGreaterThanOrEqualTo(workers);
        assertThat(reached).contains(FaultPoint.BEFORE_REPLICA_UPDATE);
    }

    /** The file of each mapping of shared weights in this process. */
    private static Stream<String> mappings() {
        return mappingLines().map(line -> line.substring(line.indexOf('/')));
    }

    private static Stream<String> mappingLines() {
        try {
            return Files.readAllLines(Path.of("/proc/self/maps")).stream()
                    .filter(line -> line.contains("/group-weights-"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Result alone(RunSetup setup) throws Exception {
        try (LocalRun run = new LocalRun(setup, 1, 1)) {
            return finish(run);
        }
    }

    private static Result finish(LocalRun run) throws InterruptedException {
        run.runToEnd();
        return new Result(List.copyOf(run.decisions), run.stateDigest());
    }

    private static RunSetup setup(ModelSpec model, Precision precision, MuonSpec muon, int steps) {
        TrainSpec train = TrainSpec.builder()
                .steps(steps)
                .globalBatch(8)
                .microBatch(1)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1.0, List.of(), muon))
                .precision(precision)
                .seed(7)
                .ignoreIndex(60)
                .device(TrainSpec.Device.CUDA)
                .reduceDtype(precision == Precision.FP32 ? TrainSpec.ReduceDtype.FP32 : TrainSpec.ReduceDtype.BF16)
                .build();
        return new RunSetup(new RunId("shared"), model, train, 8, "", "", 1000, 0);
    }
}
