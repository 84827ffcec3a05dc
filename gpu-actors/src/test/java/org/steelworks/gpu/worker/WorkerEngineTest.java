package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.example.PairSample;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.id.RunId;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.testkit.Faults;
import org.steelworks.gpu.model.MicroBatch;

/**
 * Tests bit-exact training with real kernels, Aeron and state machines in one JVM. {@code -Dsteel.engine.all=true} runs
 * every combination of model and topology.
 */
@Timeout(300)
class WorkerEngineTest {
    private static final int STEPS = 23;
    private static final boolean ALL = Boolean.getBoolean("steel.engine.all");
    /**
     * Each run is closed at a different step. An engine that fails to leave its run hangs in the first or second run.
     */
    private static final int CLOSED_RUNS = ALL ? 12 : 2;

    private static final Map<RunSetup, Result> BASELINES = new HashMap<>();

    private record Result(List<Decision> decisions, Digest128 state) {}

    @ParameterizedTest
    @MethodSource("models")
    void shouldBeBitIdenticalForAnyNumberOfWorkersAndReplicas(
            FeedForwardKind feedForward, MlpKind mlp, TrainSpec.Precision precision, TrainSpec.Loss.Normalize normalize)
            throws Exception {
        RunSetup setup = setup(feedForward, mlp, precision, normalize);
        Result baseline = baseline(setup);

        assertThat(baseline.decisions).hasSize(STEPS);
        assertThat(baseline.decisions.get(9).weightsDigest()).isNotNull();
        for (int[] topology : topologies(feedForward.ordinal(), precision.ordinal())) {
            assertThat(run(setup, topology[0], topology[1]))
                    .describedAs("%d workers, %d replicas", topology[0], topology[1])
                    .isEqualTo(baseline);
        }
    }

    /** The short form has each of these blocks, precisions and normalizations, and each number of replicas. */
    static Stream<Arguments> models() {
        return Stream.of(
                        Arguments.of("RAW", "RAW", "BF16_MIXED", "TOKEN"),
                        Arguments.of("SOFTMOE_V1", "RAW", "BF16_MIXED", "MICRO_BATCH"),
                        Arguments.of("SOFTMOE_V3", "SENET", "FP32", "MICRO_BATCH"),
                        Arguments.of("RAW", "RAW", "FP32", "MICRO_BATCH"),
                        Arguments.of("SOFTMOE_V1", "RAW", "FP32", "TOKEN"),
                        Arguments.of("SOFTMOE_V3", "SENET", "BF16_MIXED", "MICRO_BATCH"))
                .limit(ALL ? 6 : 3);
    }

    /**
     * Returns combinations of 2 to 4 workers with 1, 2 or all replicas. The long version uses all of them. Otherwise
     * each model gets a different one.
     */
    private static List<int[]> topologies(int model, int precision) {
        List<int[]> topologies = new ArrayList<>();
        for (int workers = 2; workers <= 4; workers++) {
            int[] replicas = {1, 2, ClusterSpec.ALL};
            for (int i = 0; i < replicas.length; i++) {
                if (ALL || (workers == 2 + model % 3 && i == (model + precision) % replicas.length)) {
                    topologies.add(new int[] {workers, replicas[i]});
                }
            }
        }
        return topologies;
    }

    @ParameterizedTest
    @MethodSource("transports")
    @Faults(68)
    void shouldBeBitIdenticalWhenWorkersFailAndRejoin(
            FeedForwardKind feedForward,
            MlpKind mlp,
            TrainSpec.Precision precision,
            String transport,
            @TempDir Path dir)
            throws Exception {
        RunSetup setup = setup(feedForward, mlp, precision, TrainSpec.Loss.Normalize.MICRO_BATCH);
        Result baseline = baseline(setup);
        Path key = Files.writeString(dir.resolve("key"), "k".repeat(32));
        Map<String, ?> settings = Map.of(
                "steel.aeron.tcp-threads",
                2,
                "steel.aeron.key-file",
                transport.equals("encrypted") ? key.toString() : "");
        try (LocalRun run = transport.equals("memory")
                ? new LocalRun(setup, 3, 2)
                : LocalRun.overNetwork(setup, 3, 2, 2, settings)) {
            run.runUntil(5);
            run.queueOffer(1, 1);
            run.kill(1, 1);
            run.runUntil(9);
            run.start(1, 2);
            run.runUntil(14);
            run.kill(0, 1);
            run.runToEnd();

            assertThat(run.decisions).isEqualTo(baseline.decisions);
            assertThat(run.stateDigest()).isEqualTo(baseline.state);
            assertThat(run.events)
                    .anyMatch(event -> event.contains("the new workers have received the training state"));
        }
    }

    @ParameterizedTest
    @MethodSource("overlappedRuns")
    void shouldBeBitIdenticalWhenWorkersFailWhileUpdatesOverlapTheNextStep(RunSetup setup) throws Exception {
        Result baseline = baseline(setup);
        try (LocalRun run = LocalRun.withOverlappedUpdates(setup, 3, 2)) {
            run.runUntil(5);
            assertThat(updateThreads()).isEqualTo(3);
            run.kill(1, 1);
            run.runUntil(9);
            run.start(1, 2);
            run.runUntil(14);
            run.kill(0, 1);
            run.runToEnd();

            assertThat(new Result(run.decisions, run.stateDigest())).isEqualTo(baseline);
        }
        assertThat(updateThreads()).isZero();
    }

    static Stream<RunSetup> overlappedRuns() {
        TrainSpec.Loss.Normalize normalize = TrainSpec.Loss.Normalize.MICRO_BATCH;
        return Stream.of(
                        setup(FeedForwardKind.RAW, MlpKind.RAW, TrainSpec.Precision.BF16_MIXED, normalize),
                        setup(FeedForwardKind.RAW, MlpKind.RAW, TrainSpec.Precision.FP32, normalize),
                        withLora(RunKind.DPO, TrainSpec.Precision.FP32),
                        withLora(RunKind.GRPO, TrainSpec.Precision.FP32))
                .limit(ALL ? 4 : 1);
    }

    private static long updateThreads() {
        return Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("steel-update"))
                .count();
    }

    @Test
    void shouldBeBitIdenticalWhenEachMachineLoadsOnlyItsBuckets() throws Exception {
        RunSetup setup = setup(
                FeedForwardKind.RAW, MlpKind.RAW, TrainSpec.Precision.BF16_MIXED, TrainSpec.Loss.Normalize.MICRO_BATCH);
        Result baseline = baseline(setup);
        try (LocalRun run = LocalRun.overNetwork(setup, 4, 1, 2, Map.of())) {
            run.initialBase = Base.checkpoint(0, 0, "step-00000000");
            run.runToEnd();

            assertThat(new Result(run.decisions, run.stateDigest())).isEqualTo(baseline);
            assertThat(run.bucketLoadCount)
                    .as("each bucket is loaded only by the two workers of one machine")
                    .hasValue(2 * run.buckets());
        }
    }

    @ParameterizedTest
    @MethodSource("adapterRuns")
    void shouldTrainABitIdenticalAdapterAcrossWorkerCountsAndFailures(RunKind kind, TrainSpec.Precision precision)
            throws Exception {
        RunSetup setup = withLora(kind, precision);
        Result baseline = baseline(setup);
        assertThat(baseline.decisions).hasSize(STEPS).allMatch(step -> step.apply() && step.gradNorm() > 0);
        if (kind == RunKind.DPO) {
            assertThat(baseline.decisions.get(0).loss())
                    .as("the policy initially equals the reference model")
                    .isCloseTo(Math.log(2), within(1e-15));
        }
        if (ALL) {
            assertThat(run(setup, 2, 1)).isEqualTo(baseline);
        }
        try (LocalRun run = new LocalRun(setup, 3, 2)) {
            run.runUntil(5);
            run.kill(1, 1);
            run.runUntil(9);
            run.start(1, 2);
            run.runToEnd();
            assertThat(new Result(run.decisions, run.stateDigest())).isEqualTo(baseline);
        }
    }

    static Stream<Arguments> adapterRuns() {
        return Stream.of(
                        Arguments.of("PRETRAIN", "BF16_MIXED"),
                        Arguments.of("DPO", "FP32"),
                        Arguments.of("GRPO", "FP32"),
                        Arguments.of("SFT", "FP32"))
                .limit(ALL ? 4 : 3);
    }

    private static RunSetup withLora(RunKind kind, TrainSpec.Precision precision) {
        RunSetup baseSetup = setup(FeedForwardKind.RAW, MlpKind.RAW, precision, TrainSpec.Loss.Normalize.TOKEN);
        TrainSpec train = baseSetup.train().toBuilder()
                .globalBatch(3)
                .microBatch(1)
                .accumulate(1)
                .ignoreIndex(MicroBatch.IGNORE_INDEX)
                .build();
        int length = baseSetup.sequenceLength();
        ObjectiveSpec objective = switch (kind) {
            case SFT -> RecipeReader.objective(kind, List.of()).withSampleLength(length);
            case DPO ->
                new ObjectiveSpec(PairSample.length(length), new ObjectiveSpec.Dpo(0.1, 0, false, 0, "", false));
            case GRPO ->
                new ObjectiveSpec(
                        length,
                        new ObjectiveSpec.Grpo(
                                4,
                                TestSamples.PROMPT_LENGTH,
                                6,
                                1,
                                1,
                                0.2,
                                0.05,
                                0,
                                true,
                                ObjectiveSpec.Mean.TOKEN,
                                "",
                                List.of(),
                                false,
                                false));
            default -> null;
        };
        ModelSpec model = baseSetup.model().withLora(LoraSpec.allLinear(baseSetup.model(), 2, 4));
        return new RunSetup(baseSetup.run(), model, train, length, "", "", 1000, 0, objective);
    }

    /** Four workers of one machine read weights in shared memory, and a fifth on another machine gets them over TCP. */
    @Test
    @Faults(44)
    void shouldBeBitIdenticalWhenTheSenderOfSharedWeightsFails() throws Exception {
        RunSetup setup = setup(
                FeedForwardKind.RAW, MlpKind.RAW, TrainSpec.Precision.BF16_MIXED, TrainSpec.Loss.Normalize.MICRO_BATCH);
        Result baseline = baseline(setup);
        try (LocalRun run = LocalRun.overNetwork(setup, 5, 2, 4, Map.of())) {
            run.runUntil(5);
            run.kill(1, 1);
            run.runUntil(9);
            run.start(1, 2);
            run.runToEnd();

            assertThat(new Result(run.decisions, run.stateDigest())).isEqualTo(baseline);
        }
    }

    @ParameterizedTest
    @EnumSource(TrainSpec.Precision.class)
    @Faults(58)
    void shouldDetectAFlippedBitInOneMember(TrainSpec.Precision precision) throws Exception {
        RunSetup setup = setup(FeedForwardKind.RAW, MlpKind.RAW, precision, TrainSpec.Loss.Normalize.MICRO_BATCH);
        try (LocalRun run = new LocalRun(setup, 2, 2, true, 1)) {
            run.runToEnd();

            assertThat(run.pendingRollbackReason())
                    .contains("test-0/w1")
                    .contains(
                            "have different weights of bucket 0 after step 10: the memory of one of them was corrupted");
            assertThat(run.decisions).hasSizeLessThanOrEqualTo(10);
        }
    }

    @Test
    void shouldCloseWhileItWaitsForAPeerThatIsGone() throws Exception {
        RunSetup setup =
                setup(FeedForwardKind.RAW, MlpKind.RAW, TrainSpec.Precision.FP32, TrainSpec.Loss.Normalize.MICRO_BATCH);
        for (int step = 1; step <= CLOSED_RUNS; step++) {
            // With one replica, every step needs weights from every member.
            try (LocalRun run = new LocalRun(setup, 2, 1)) {
                run.runUntil(step);
                run.killSilently(0, 1);
                run.awaitIdle(1, 1);
            }
        }
    }

    @Test
    void shouldNotStartTheNextStepAfterLeavingDuringAnUpdate() throws Exception {
        RunSetup setup =
                setup(FeedForwardKind.RAW, MlpKind.RAW, TrainSpec.Precision.FP32, TrainSpec.Loss.Normalize.MICRO_BATCH);
        try (LocalRun run = new LocalRun(setup, 1, 1)) {
            run.runUntil(2);

            assertThat(run.leaveDuringAnUpdate()).isNull();
        }
    }

    static Stream<Arguments> transports() {
        return Stream.of(
                        Arguments.of("RAW", "RAW", "FP32", "memory"),
                        Arguments.of("RAW", "RAW", "BF16_MIXED", "encrypted"),
                        Arguments.of("SOFTMOE_V1", "RAW", "BF16_MIXED", "memory"),
                        Arguments.of("RAW", "RAW", "FP32", "tcp"))
                .limit(ALL ? 4 : 2);
    }

    /** Returns the result of one worker without faults. */
    private static Result baseline(RunSetup setup) throws Exception {
        if (!BASELINES.containsKey(setup)) {
            BASELINES.put(setup, run(setup, 1, ClusterSpec.ALL));
        }
        return BASELINES.get(setup);
    }

    private static Result run(RunSetup setup, int workers, int replicas) throws Exception {
        // the three-worker runs send gradients, and the others use shared memory
        try (LocalRun run = new LocalRun(setup, workers, replicas, workers != 3)) {
            run.runToEnd();
            return new Result(List.copyOf(run.decisions), run.stateDigest());
        }
    }

    private static RunSetup setup(
            FeedForwardKind feedForward,
            MlpKind mlp,
            TrainSpec.Precision precision,
            TrainSpec.Loss.Normalize normalize) {
        boolean raw = feedForward == FeedForwardKind.RAW;
        ModelSpec model = ModelSpec.builder()
                .vocabSize(61)
                .hiddenSize(16)
                .layers(2)
                .maxPositions(64)
                .heads(4, 2)
                .feedForward(FeedForwardSpec.steel(
                        feedForward,
                        mlp,
                        24,
                        raw ? 1 : 2,
                        raw ? 1 : 3,
                        feedForward == FeedForwardKind.SOFTMOE_V3 ? 2 : 1))
                .build();
        TrainSpec train = TrainSpec.builder()
                .steps(STEPS)
                .globalBatch(10)
                .microBatch(1)
                .accumulate(2)
                .optimizer(new TrainSpec.Optimizer(1e-2, 0.9, 0.95, 1e-8, 0.05, List.of("*.bias"), 1.0))
                .schedule(new TrainSpec.Schedule(TrainSpec.Schedule.Shape.COSINE, 3, 0, 2))
                .precision(precision)
                .seed(7)
                .ignoreIndex(60)
                .loss(new TrainSpec.Loss(normalize, 0, 0, 1))
                .build();
        return new RunSetup(new RunId("engine-test"), model, train, 12, "", "", 1000, 0);
    }
}
