package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.steelworks.core.spec.TrainSpec.Device.CPU;
import static org.steelworks.core.spec.TrainSpec.Device.CUDA;
import static org.steelworks.core.spec.TrainSpec.Precision.BF16_MIXED;
import static org.steelworks.core.spec.TrainSpec.Precision.FP32;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.plan.ThroughputPlan.BenchmarkShape;
import org.steelworks.gpu.plan.ThroughputPlan.ComputedFractions;

class DistillPlanTest {
    /** The parameter count of the tiny model, from its golden manifest. */
    private static final long TINY_PARAMETERS = 126_080;

    private static final long GIB = 1L << 30;
    private static final int LENGTH = 64;
    private static final ObjectiveSpec SFT = new ObjectiveSpec(LENGTH + 1, new ObjectiveSpec.Sft());

    /** Llama 3.1 8B, with biases for query, key and value. */
    private static final ModelSpec LARGE = ModelSpec.builder()
            .vocabSize(128_256)
            .hiddenSize(4096)
            .layers(32)
            .maxPositions(131_072)
            .heads(32, 8)
            .feedForward(FeedForwardSpec.swiGlu(14_336))
            .build();

    private final ParameterTable tiny = TinyModels.table("raw_raw");

    private static TrainSpec train(
            TrainSpec.Precision precision, TrainSpec.Device device, ModelSpec teacher, double onPolicy) {
        TrainSpec plain = MemoryPlanTest.trainSpec(precision, 0, device);
        DistillSpec distill = new DistillSpec(teacher, 1, 0, 1, onPolicy, 16, List.of());
        return plain.toBuilder()
                .loss(new TrainSpec.Loss(TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1, distill))
                .build();
    }

    private static MemoryPlan host(ParameterTable student, TrainSpec train) {
        return MemoryPlan.of(student, train, 1, 1, LENGTH, SFT, 32, false);
    }

    @Test
    void shouldCountTheTeacherOnceForAMachinesCpuWorkers() {
        TrainSpec train = train(FP32, CPU, tiny.spec(), 0);

        assertThat(host(tiny, train).teacher()).isEqualTo(4 * TINY_PARAMETERS);
        assertThat(MemoryRule.workerMemory(tiny, train, LENGTH, SFT, 32, GIB, 0).sharedBytes())
                .isEqualTo(4 * TINY_PARAMETERS);
        assertThat(MemoryRule.rejectionReason(tiny, train(FP32, CPU, LARGE, 0), LENGTH, SFT, 32, 16 * GIB))
                .isNotEqualTo(MemoryRule.rejectionReason(tiny, train, LENGTH, SFT, 32, 16 * GIB));
    }

    @Test
    void shouldPutTheTeacherOnEachGpuAndNameItInARefusal() {
        TrainSpec train = train(BF16_MIXED, CUDA, LARGE, 0);
        TrainingFit fit = new TrainingFit(tiny, train, LENGTH, null, 32);

        assertThat(host(tiny, train).teacher()).isZero();
        // The published 8.03 billion parameters have 2 bytes each. The embedding has 4, which adds 1 GiB.
        assertThat(fit.bytes()).isBetween(15 * GIB, 17 * GIB);
        assertThat(fit.rejectionReason(GpuBudget.ofSize(24 * GIB), 0)).isEmpty();
        assertThat(fit.rejectionReason(GpuBudget.ofSize(12 * GIB), 0).orElseThrow())
                .contains("with a teacher of 15.", "use a smaller distill.teacher");
    }

    @Test
    void shouldHoldAChunkOfBothHeadsButNoWholeMatrixOfLogits() {
        ParameterTable student = ParameterTable.of(tiny.spec().withSize(1, 100_000));
        long chunkBytes = 32 * 100_000 * 4;

        long added = host(student, train(FP32, CPU, student.spec(), 0)).activations()
                - host(student, MemoryPlanTest.trainSpec(FP32, 0, CPU)).activations();

        // The teacher's chunk, six sixteenths of a chunk, and the teacher's 128 hidden rows.
        assertThat(added)
                .isEqualTo(chunkBytes
                        + 6 * chunkBytes / 16
                        + 2L * LENGTH * student.spec().hiddenSize() * 4);
    }

    @Test
    void shouldPeakInTheLayersOfAMuchWiderTeacher() {
        // The gate and up projections of 128 tokens alone take 14 MB.
        assertThat(host(tiny, train(FP32, CPU, LARGE.withSize(32, 512), 0)).activations())
                .isBetween(2L * LENGTH * 2 * 14_336 * 4, 64L << 20);
    }

    @Test
    void shouldAddTheCpuDecodersCopyOnlyOnPolicy() {
        assertThat(host(tiny, train(FP32, CPU, tiny.spec(), 0)).computeWeights())
                .isZero();
        assertThat(host(tiny, train(FP32, CPU, tiny.spec(), 0.5)).computeWeights())
                .isEqualTo(4 * TINY_PARAMETERS);
    }

    @Test
    void shouldCountTheKeysAndValuesOfSampledAnswers() {
        DistillPlan plan = DistillPlan.of(LARGE, train(FP32, CPU, LARGE, 1)).orElseThrow();

        // A position has 32 layers x 2 x 1,024 values, and an answer has one row of logits.
        assertThat(plan.rolloutBytes(2, 100)).isEqualTo(2L * 4 * (100 * 32 * 2 * 1024 + 128_256));
    }

    @Test
    void shouldAddAThirdOfALeafForEachTeacherOfTheStudentsSize() {
        double alone = leafSeconds(MemoryPlanTest.trainSpec(FP32, 0, CPU));

        // The divergence adds a few thousandths. Twice the layers are 1.93 times this model's FLOPs.
        assertThat(leafSeconds(train(FP32, CPU, LARGE, 0)) / alone).isCloseTo(1 + 1 / 3.0, within(0.005));
        assertThat(leafSeconds(train(FP32, CPU, LARGE.withSize(64, 128_256), 0)) / alone)
                .isCloseTo(1 + 1.93 / 3, within(0.005));
    }

    private static double leafSeconds(TrainSpec train) {
        return ThroughputPlan.of(
                        LARGE,
                        train,
                        LENGTH,
                        ComputedFractions.ALL,
                        new BenchmarkShape(2, LENGTH, 2048, 8192),
                        new ThroughputPlan.Times(1, 2, 1.1, 2),
                        1,
                        1,
                        1,
                        new ThroughputPlan.Validation(0, LENGTH))
                .leafSeconds();
    }
}
