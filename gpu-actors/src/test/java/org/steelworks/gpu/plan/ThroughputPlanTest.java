package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import java.util.Iterator;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.plan.ThroughputPlan.BenchmarkShape;
import org.steelworks.gpu.plan.ThroughputPlan.Times;

/**
 * Tests the step time estimates of {@link ThroughputPlan}. The benchmark timings are synthesized from its cost model,
 * so the plan must recover the known coefficients.
 */
class ThroughputPlanTest {
    private static final double BASE_SECONDS = 0.01;
    private static final double SECONDS_PER_LAYER = 0.2;
    private static final double SECONDS_PER_VOCAB_ROW = 1e-3;
    private static final double UPDATE_SECONDS_PER_PARAMETER = 2e-7;
    private static final int SEQUENCE_LENGTH = 16;

    private final ModelSpec model = TinyModels.table("raw_raw").spec().withSize(7, 300);

    private static TrainSpec train(int globalBatch, int validateEvery) {
        return train(globalBatch, validateEvery, TrainSpec.Device.CPU);
    }

    private static TrainSpec train(int globalBatch, int validateEvery, TrainSpec.Device device) {
        return TrainSpec.builder()
                .steps(10)
                .globalBatch(globalBatch)
                .microBatch(4)
                .accumulate(2)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of(), 1))
                .schedule(new TrainSpec.Schedule(TrainSpec.Schedule.Shape.COSINE, 1, 0, 8))
                .seed(1)
                .validateEvery(validateEvery)
                .validateBatches(5)
                .device(device)
                .build();
    }

    private double syntheticStepSeconds(int layers, int vocab, int leaves) {
        return leaves * (BASE_SECONDS + SECONDS_PER_LAYER * layers + SECONDS_PER_VOCAB_ROW * vocab)
                + updateSeconds(layers, vocab);
    }

    private double updateSeconds(int layers, int vocab) {
        return UPDATE_SECONDS_PER_PARAMETER
                * ParameterTable.of(model.withSize(layers, vocab)).elements();
    }

    private ThroughputPlan plan(TrainSpec train, int workers, int replicas, double coresPerThread, boolean validates) {
        return plan(train, ThroughputPlan.ComputedFractions.ALL, workers, replicas, coresPerThread, validates);
    }

    private ThroughputPlan plan(
            TrainSpec train,
            ThroughputPlan.ComputedFractions computed,
            int workers,
            int replicas,
            double coresPerThread,
            boolean validates) {
        BenchmarkShape shape = new BenchmarkShape(4, SEQUENCE_LENGTH, 50, 200);
        Times times = new Times(
                syntheticStepSeconds(1, 50, 1),
                syntheticStepSeconds(2, 50, 1),
                syntheticStepSeconds(1, 200, 1),
                syntheticStepSeconds(1, 50, 2));
        return ThroughputPlan.of(
                model,
                train,
                SEQUENCE_LENGTH,
                computed,
                shape,
                times,
                workers,
                replicas,
                coresPerThread,
                new ThroughputPlan.Validation(validates ? train.validateBatches() : 0, SEQUENCE_LENGTH));
    }

    @Test
    void stepTimeIsMicroBatchTimePlusOptimizerTime() {
        double microBatchSeconds = BASE_SECONDS + 7 * SECONDS_PER_LAYER + 300 * SECONDS_PER_VOCAB_ROW;

        ThroughputPlan plan = plan(train(24, 0), 1, 1, 1, true);

        // three leaves of two micro-batches
        assertThat(plan.stepSeconds()).isCloseTo(6 * microBatchSeconds + updateSeconds(7, 300), withinPercentage(1e-6));
        assertThat(plan.tokensPerSecond()).isCloseTo(24 * SEQUENCE_LENGTH / plan.stepSeconds(), withinPercentage(1e-6));
        assertThat(plan.totalSeconds()).isCloseTo(10 * plan.stepSeconds(), withinPercentage(1e-6));
        assertThat(plan.validationSeconds()).isZero();
    }

    @Test
    void stepTimeFollowsTheBusiestWorkerAndCpuOversubscription() {
        double microBatchSeconds = BASE_SECONDS + 7 * SECONDS_PER_LAYER + 300 * SECONDS_PER_VOCAB_ROW;

        ThroughputPlan plan = plan(train(24, 0), 2, 1, 0.5, false);

        // the busier worker has two of three leaves and half of the buckets, and each thread gets half a core
        assertThat(plan.stepSeconds())
                .isCloseTo(2 * (4 * microBatchSeconds + updateSeconds(7, 300) / 2), withinPercentage(1e-6));
    }

    @Test
    void aGpuHidesTheOptimizerTimeAfterTheEmbeddingInOneForwardPass() {
        TrainSpec onGpu = train(24, 0, TrainSpec.Device.CUDA);
        // The optimizer takes half of a lone worker's update, and the sums take the other half.
        double hiddenSeconds = (updateSeconds(7, 300) - UPDATE_SECONDS_PER_PARAMETER * 300 * model.hiddenSize()) / 2;

        assertThat(plan(train(24, 0), 1, 1, 1, false).stepSeconds()
                        - plan(onGpu, 1, 1, 1, false).stepSeconds())
                .isCloseTo(hiddenSeconds, withinPercentage(1e-3));
        assertThat(OverlapRule.savedSeconds(ParameterTable.of(model), onGpu, 100, 0.25))
                .isEqualTo(0.25);
    }

    @Test
    void sharedPromptsReduceLayerAndLmHeadTime() {
        double microBatchSeconds = (BASE_SECONDS + 7 * SECONDS_PER_LAYER) / 2 + 300 * SECONDS_PER_VOCAB_ROW / 4;

        ThroughputPlan plan = plan(train(24, 0), new ThroughputPlan.ComputedFractions(0.5, 0.25), 1, 1, 1, false);

        assertThat(plan.stepSeconds()).isCloseTo(6 * microBatchSeconds + updateSeconds(7, 300), withinPercentage(1e-6));
    }

    @Test
    void validationCostsOnlyForwardPasses() {
        double microBatchSeconds = BASE_SECONDS + 7 * SECONDS_PER_LAYER + 300 * SECONDS_PER_VOCAB_ROW;

        ThroughputPlan plan = plan(train(24, 4), 1, 1, 1, true);

        // Validation runs before the first step, after steps 4 and 8, and after the last step, with five batches each
        // time.
        assertThat(plan.validationSeconds()).isCloseTo(4 * 5 * microBatchSeconds / 3, withinPercentage(1e-6));
        assertThat(plan.totalSeconds())
                .isCloseTo(10 * plan.stepSeconds() + plan.validationSeconds(), withinPercentage(1e-6));
    }

    @Test
    void theBenchmarkModelIsNoLargerThanTheTrainedModel() {
        assertThat(BenchmarkShape.of(train(24, 0), model, 4096)).isEqualTo(new BenchmarkShape(2, 512, 75, 300));
        assertThat(BenchmarkShape.of(train(24, 0), model.withSize(7, 150_000), 8))
                .isEqualTo(new BenchmarkShape(4, 8, 2048, 8192));
    }

    @Test
    void shouldRepeatADisturbedMeasurementUntilItStopsImproving() {
        Iterator<ThroughputPlan.Times> repeats = List.of(
                        new ThroughputPlan.Times(10, 20, 90, 21),
                        new ThroughputPlan.Times(11, 20, 15, 20),
                        new ThroughputPlan.Times(50, 19, 15, 20))
                .iterator();

        assertThat(new ThroughputPlan.Times(10, 120, 90, 21).fastestOfRepeats(repeats::next, 10))
                .isEqualTo(new ThroughputPlan.Times(10, 19, 15, 20));
    }

    /** The measured layers have attention, and the others take half a second longer. */
    @Test
    void layersOfOtherTypesAddTheirOwnTime() {
        ModelSpec mixed = TinyModels.withAllCores();
        Times common = new Times(
                BASE_SECONDS + SECONDS_PER_LAYER,
                BASE_SECONDS + 2 * SECONDS_PER_LAYER,
                BASE_SECONDS + SECONDS_PER_LAYER,
                2 * (BASE_SECONDS + SECONDS_PER_LAYER));

        ThroughputPlan plan = ThroughputPlan.of(
                mixed,
                train(8, 0),
                SEQUENCE_LENGTH,
                ThroughputPlan.ComputedFractions.ALL,
                new BenchmarkShape(4, SEQUENCE_LENGTH, 15, 61),
                common.withSlowerLayers(0.75 * 0.5),
                1,
                1,
                1,
                new ThroughputPlan.Validation(0, SEQUENCE_LENGTH));

        assertThat(plan.stepSeconds())
                .isCloseTo(2 * (BASE_SECONDS + 4 * SECONDS_PER_LAYER + 3 * 0.5), withinPercentage(1e-6));
    }
}
