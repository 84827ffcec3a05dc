package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.function.IntToLongFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.model.LayerSamples;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.EnvironmentSpec;
import org.steelworks.core.spec.FeedbackSpec;
import org.steelworks.core.spec.LayerType;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.TinyModels;

class MemoryPlanTest {
    /** The parameter count of the tiny model, from its golden manifest. */
    private static final long PARAMETER_COUNT = 126_080;

    private final ParameterTable table = TinyModels.table("raw_raw");

    private static TrainSpec trainSpec(TrainSpec.Precision precision, int recomputeLayers) {
        return trainSpec(precision, recomputeLayers, TrainSpec.Device.CPU);
    }

    /** Returns a training config whose global batch is 8 leaves of 8 sequences. */
    static TrainSpec trainSpec(TrainSpec.Precision precision, int recomputeLayers, TrainSpec.Device device) {
        return TrainSpec.builder()
                .steps(10)
                .globalBatch(64)
                .microBatch(2)
                .accumulate(4)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1))
                .schedule(new TrainSpec.Schedule(TrainSpec.Schedule.Shape.COSINE, 1, 0, 8))
                .precision(precision)
                .seed(1)
                .recomputeLayers(recomputeLayers)
                .device(device)
                .build();
    }

    @Test
    void aSingleWorkerStoresAllWeightsAndOptimizerState() {
        MemoryPlan plan = MemoryPlan.of(table, trainSpec(TrainSpec.Precision.FP32, 0), 1, 1, 48, null, 256, true);
        assertThat(plan.masterWeights()).isEqualTo(4 * PARAMETER_COUNT);
        assertThat(plan.computeWeights()).isZero();
        assertThat(plan.moments()).isEqualTo(8 * PARAMETER_COUNT);
        // With 8 leaves, there is one gradient buffer for the current leaf and at most 3 for partial sums.
        assertThat(plan.gradients()).isEqualTo(4 * 4 * PARAMETER_COUNT);
        assertThat(plan.receivedGradients()).isZero();
        assertThat(plan.total())
                .isEqualTo(plan.masterWeights()
                        + plan.moments()
                        + plan.gradients()
                        + plan.snapshots()
                        + plan.activations()
                        + plan.fragmentation()
                        + plan.processOverhead());
    }

    /** 2^22 rows of 16 fp32 values are 256 MiB, which the allowance for fragmentation still covers. */
    @Test
    void aCpuCountsACopyOfALargeHead() {
        TrainSpec train = trainSpec(TrainSpec.Precision.FP32, 0);
        long[] activations = IntStream.of(1 << 22, (1 << 22) + 1)
                .mapToObj(rows -> ParameterTable.of(
                        TinyModels.withAllCores().toBuilder().vocabSize(rows).build()))
                .mapToLong(large ->
                        MemoryPlan.of(large, train, 1, 1, 8, null, 256, true).activations())
                .toArray();

        assertThat(activations[1] - activations[0]).isBetween(1L << 28, (1L << 28) + 1024);
    }

    @Test
    void nativeBf16ProductsNeedNoCopyOfTheHead() {
        TrainSpec train = trainSpec(TrainSpec.Precision.BF16_MIXED, 0);
        long[] activations = IntStream.of(1 << 22, (1 << 22) + 1)
                .mapToObj(rows -> ParameterTable.of(
                        TinyModels.withAllCores().toBuilder().vocabSize(rows).build()))
                .mapToLong(large ->
                        MemoryPlan.of(large, train, 1, 1, 8, null, 256, false).activations())
                .toArray();

        assertThat(activations[1] - activations[0]).isBetween(0L, 1024L);
    }

    @Test
    void twoGpuWorkersEachCountHalfOfTheirSharedWeights() {
        TrainSpec onGpu = trainSpec(TrainSpec.Precision.FP32, 0, TrainSpec.Device.CUDA);

        assertThat(MemoryPlan.of(table, onGpu, 2, 2, 48, null, 256, false).computeWeights())
                .isEqualTo(2 * PARAMETER_COUNT);
        assertThat(MemoryPlan.of(table, onGpu, 1, 1, 48, null, 256, false).computeWeights())
                .isZero();
    }

    @Test
    void shardingReducesTheStatePerWorker() {
        MemoryPlan plan = MemoryPlan.of(table, trainSpec(TrainSpec.Precision.FP32, 0), 4, 2, 48, null, 256, true);
        assertThat(plan.masterWeights()).isEqualTo(2 * PARAMETER_COUNT);
        assertThat(plan.moments()).isEqualTo(4 * PARAMETER_COUNT);
        // The half of the weights that has no master copy on this worker, plus a shared-memory copy of the quarter that
        // the worker broadcasts.
        assertThat(plan.computeWeights()).isEqualTo(2 * PARAMETER_COUNT + PARAMETER_COUNT);
        // Gradient sums from the three other workers for a quarter of the buckets, plus the reduced gradients of the
        // quarter that this worker replicates.
        assertThat(plan.receivedGradients()).isEqualTo(3 * PARAMETER_COUNT + PARAMETER_COUNT);
        // The current leaf's gradient, one partial sum, and the quarter of the reduced buckets that other workers read.
        assertThat(plan.gradients()).isEqualTo(2 * 4 * PARAMETER_COUNT + PARAMETER_COUNT);
    }

    @Test
    void aSingleReplicaNeedsNoBuffersForSharingReducedGradients() {
        MemoryPlan plan = MemoryPlan.of(table, trainSpec(TrainSpec.Precision.FP32, 0), 4, 1, 48, null, 256, true);
        assertThat(plan.receivedGradients()).isEqualTo(3 * PARAMETER_COUNT);
        assertThat(plan.gradients()).isEqualTo(2 * 4 * PARAMETER_COUNT);
    }

    @Test
    void shouldAddABf16CopyOfMatmulWeights() {
        MemoryPlan plan = MemoryPlan.of(table, trainSpec(TrainSpec.Precision.BF16_MIXED, 0), 1, 1, 48, null, 256, true);
        long fp32ParameterCount = 512 * 64 + 3 * 2 * 64 + 64;
        assertThat(plan.computeWeights())
                .isEqualTo(2 * (PARAMETER_COUNT - fp32ParameterCount) + 4 * fp32ParameterCount);
    }

    @Test
    void activationCheckpointingReducesActivationMemory() {
        long withoutRecompute = MemoryPlan.of(table, trainSpec(TrainSpec.Precision.FP32, 0), 1, 1, 48, null, 256, true)
                .activations();
        long recomputed = MemoryPlan.of(table, trainSpec(TrainSpec.Precision.FP32, 2), 1, 1, 48, null, 256, true)
                .activations();
        assertThat(recomputed).isLessThan(withoutRecompute);
    }

    @ParameterizedTest
    @CsvSource({"1, 0", "2, 1", "3, 2", "4, 2", "5, 3", "8, 3", "9, 4"})
    void partialSumsGrowWithTheHeightOfTheTree(long leaves, int sums) {
        assertThat(MemoryPlan.partialSums(leaves)).isEqualTo(sums);
    }

    @ParameterizedTest
    @CsvSource({"8, 1, 1", "5, 1, 1", "8, 2, 1", "8, 3, 2", "3, 4, 1"})
    void shouldCountTheMaximumRootsPerWorker(int leaves, int workers, int roots) {
        assertThat(MemoryPlan.maxRoots(leaves, workers)).isEqualTo(roots);
    }

    private MemoryPlan planFor(ObjectiveSpec objective) {
        return MemoryPlan.of(table, trainSpec(TrainSpec.Precision.FP32, 0), 1, 1, 48, objective, 256, true);
    }

    private static ObjectiveSpec dpo(boolean storedReference) {
        return new ObjectiveSpec(100, new ObjectiveSpec.Dpo(0.1, 0, false, 0, "", storedReference));
    }

    private static ObjectiveSpec grpo(int completions, int newTokens) {
        return new ObjectiveSpec(
                100,
                new ObjectiveSpec.Grpo(
                        completions,
                        48 - newTokens,
                        newTokens,
                        1,
                        1,
                        0.2,
                        0.001,
                        0,
                        true,
                        ObjectiveSpec.Mean.TOKEN,
                        "gsm8k",
                        List.of(),
                        false,
                        false));
    }

    @Test
    void shouldCountTwoRowsPerPairAndAnOptionalReference() {
        MemoryPlan plain = planFor(null);
        assertThat(planFor(dpo(true)).reference()).isZero();
        assertThat(planFor(dpo(false)).reference()).isEqualTo(4 * PARAMETER_COUNT);
        // A plain micro-batch has 2 sequences. A DPO pass has one pair with precomputed reference log-probs, and two
        // pairs without.
        assertThat(planFor(dpo(true)).activations()).isEqualTo(plain.activations());
        assertThat(planFor(dpo(false)).activations()).isEqualTo(2 * plain.activations());
    }

    @Test
    void eachEpisodeOfAnEnvironmentMayHaveItsOwnPrompt() {
        FeedbackSpec feedback = new FeedbackSpec(
                true, 1, List.of(), new EnvironmentSpec("http://127.0.0.1:1", 2, "", EnvironmentSpec.Total.SUM));
        ObjectiveSpec episodes = new ObjectiveSpec(100, grpo(4, 16).grpo().withFeedback(feedback));

        assertThat(PassShape.of(table.spec(), trainSpec(TrainSpec.Precision.FP32, 0), episodes, 48)
                        .tokens())
                .isEqualTo(4 * 48);
    }

    @Test
    void aGrpoGroupSharesItsPromptTokens() {
        PassShape shape = PassShape.of(table.spec(), trainSpec(TrainSpec.Precision.FP32, 0), grpo(4, 16), 48);

        assertThat(shape.tokens()).isEqualTo(32 + 4 * 16);
        assertThat(shape.logitRows()).isEqualTo(4 * 16);
        assertThat(PassShape.of(
                                GoldenFiles.spec("softmoe_v3_senet"),
                                trainSpec(TrainSpec.Precision.FP32, 0),
                                grpo(4, 16),
                                48)
                        .tokens())
                .isEqualTo(4 * 48);
    }

    /** The KV cache and logits of one completion take 75,776 bytes, so 14,169 completions fit in 1 GiB. */
    @ParameterizedTest
    @CsvSource({"8, 4, 4", "4000, 4, 3", "20000, 4, 1"})
    void rolloutGroupsAreBatchedUpToAMemoryLimit(int completions, int prompts, int expectedGroups) {
        assertThat(RolloutRule.groupsPerBatch(
                        table.spec(),
                        trainSpec(TrainSpec.Precision.FP32, 0),
                        grpo(completions, 16).grpo(),
                        prompts))
                .isEqualTo(expectedGroups);
    }

    /** The logits of one completion take 2 KiB of host memory, so 524,288 completions fit in 1 GiB. */
    @ParameterizedTest
    @CsvSource({"20000, 4, 4", "200000, 4, 2"})
    void aGpuGeneratesAWholeMicroBatchIfItsLogitsFit(int completions, int prompts, int expectedGroups) {
        TrainSpec onGpu = trainSpec(TrainSpec.Precision.BF16_MIXED, 0, TrainSpec.Device.CUDA);

        assertThat(RolloutRule.groupsPerBatch(
                        table.spec(), onGpu, grpo(completions, 16).grpo(), prompts))
                .isEqualTo(expectedGroups);
    }

    /** The six layers have embeddings of 50 rows with 10 numbers. */
    @Test
    void shouldCountNoCopyOfTheLayersOwnEmbeddingsForRollouts() {
        ParameterTable carried = ParameterTable.of(BlockModels.CARRIED.spec());
        MemoryPlan plan =
                MemoryPlan.of(carried, trainSpec(TrainSpec.Precision.FP32, 0), 1, 1, 48, grpo(2, 16), 256, true);

        assertThat(plan.computeWeights()).isEqualTo(4 * (carried.elements() - 6 * 50 * 10));
    }

    /** Each completion needs a KV cache (3 layers of width 64) and 512 logits. */
    @Test
    void shouldCountRolloutMemory() {
        TrainSpec recomputing = trainSpec(TrainSpec.Precision.FP32, 3);
        PassShape shape = PassShape.of(table.spec(), recomputing, grpo(1000, 16), 48);

        assertThat(shape.rolloutBytes(table.spec(), recomputing)).isEqualTo(2 * 1000L * (48 * 2 * 3 * 64 + 512) * 4);
        assertThat(PassShape.of(table.spec(), recomputing, dpo(true), 48).rolloutBytes(table.spec(), recomputing))
                .isZero();
    }

    @Test
    void moreReplicasThanWorkersAreRefused() {
        assertThatThrownBy(
                        () -> MemoryPlan.of(table, trainSpec(TrainSpec.Precision.FP32, 0), 2, 3, 48, null, 256, true))
                .hasMessageContaining("3 replicas over 2 workers");
    }

    /**
     * A layer keeps the inputs of its blocks (2 x 16), of attention (64) and of the MLP's core (48).
     * The convolution keeps 48 instead of 64, and the delta rule 52. A recomputed layer keeps only its input.
     */
    @ParameterizedTest
    @CsvSource({"0, 132", "1, 128", "2, 144"})
    void eachLayerOfTheGeneralBlockKeepsItsOwnActivations(int layer, int elements) {
        ParameterTable mixed = ParameterTable.of(TinyModels.withAllCores());
        IntToLongFunction activations = recomputed -> MemoryPlan.of(
                        mixed, trainSpec(TrainSpec.Precision.FP32, recomputed), 1, 1, 48, null, 256, true)
                .activations();

        assertThat(activations.applyAsLong(layer) - activations.applyAsLong(layer + 1))
                .isEqualTo((elements - 16L) * 2 * 48 * 4);
    }

    /** The number of groups in a batch affects the results, so it must stay that of stored runs. */
    @ParameterizedTest
    @EnumSource
    void aWindowThatNoRolloutExceedsChangesNoPlan(TrainSpec.Device device) {
        TrainSpec train = trainSpec(TrainSpec.Precision.BF16_MIXED, 0, device);
        ModelSpec windowed = table.spec().toBuilder().window(48).build();
        PassShape shape = PassShape.of(table.spec(), train, grpo(4000, 16), 48);

        assertThat(PassShape.of(windowed, train, grpo(4000, 16), 48)).isEqualTo(shape);
        assertThat(shape.rolloutBytes(windowed, train)).isEqualTo(shape.rolloutBytes(table.spec(), train));
    }

    /** A state of the delta rule does not grow with the length, so each answer has a whole one. */
    @Test
    void aGpuHoldsOneStateForEachAnswer() {
        ModelSpec model = LayerSamples.ofType(TinyModels.withAllCores(), LayerType.LINEAR_ATTENTION, 4, 61);
        TrainSpec onGpu = trainSpec(TrainSpec.Precision.FP32, 0, TrainSpec.Device.CUDA);
        long stateBytes = 4 * (2 * 32 + 2 * 8 * 8) * 4L;

        assertThat(RolloutRule.bytes(model, onGpu, 1, 48, 48) - RolloutRule.bytes(model, onGpu, 1, 8, 48))
                .isGreaterThanOrEqualTo(40 * stateBytes);
        assertThat(RolloutRule.groupsPerBatch(model, onGpu, grpo(400_000, 16).grpo(), 4))
                .as("the states are not in host memory")
                .isEqualTo(4);
    }

    /** Only one of the four layers has keys for all positions. Each takes 128 bytes. */
    @Test
    void theLongestSequenceOfACacheCountsFixedStatesOnce() {
        ModelSpec model =
                TinyModels.withAllCores().toBuilder().maxPositions(100_000).build();
        DecodingPlan plan = new DecodingPlan(model, TrainSpec.Device.CUDA, TrainSpec.Precision.FP32);

        assertThat(plan.longestSequence(plan.cacheBytes(5000) + 1000 * 128 + 127))
                .isEqualTo(6000);
        assertThat(plan.longestSequence(100)).isZero();
        assertThat(plan.longestSequence(Long.MAX_VALUE)).isEqualTo(100_000);
    }
}
