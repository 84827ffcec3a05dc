package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.state.RunMemory;
import org.steelworks.gpu.tensor.Placement;

class DevicePlanTest {
    private final ParameterTable table = TinyModels.table("raw_raw_gqa2");

    private static TrainSpec trainSpec(TrainSpec.Precision precision, TrainSpec.Device device) {
        return MemoryPlanTest.trainSpec(precision, 0, device);
    }

    @ParameterizedTest
    @EnumSource(TrainSpec.Precision.class)
    void shouldMatchTheActualDeviceAllocations(TrainSpec.Precision precision) {
        DevicePlan plan =
                DevicePlan.of(table, trainSpec(precision, TrainSpec.Device.CUDA), 4, 48, null, 256, Long.MAX_VALUE);

        OnDevice.run(Placement.HOST_APART, library -> {
            try (SteelDecoder decoder = new SteelDecoder(library, table, precision);
                    DeviceVectors weights =
                            decoder.bind(new RunMemory(table, BucketPlan.of(table), precision).computeWeights());
                    DeviceVectors gradient = decoder.deviceOnlyGradient()) {
                assertThat(plan.weights()).isEqualTo(weights.bytes());
                // With 4 leaves, the worker needs three gradient buffers: the current leaf and one partial sum for each
                // of two tree levels.
                assertThat(plan.gradients()).isEqualTo(3 * gradient.bytes());
            }
        });
        assertThat(plan.total()).isEqualTo(plan.weights() + plan.gradients() + plan.activations());
    }

    @ParameterizedTest
    @EnumSource(TrainSpec.Precision.class)
    void shouldKeepOptimizerStateAndGradientSumsOnTheHost(TrainSpec.Precision precision) {
        MemoryPlan cpu = MemoryPlan.of(table, trainSpec(precision, TrainSpec.Device.CPU), 2, 1, 48, null, 256, false);
        MemoryPlan cuda = MemoryPlan.of(table, trainSpec(precision, TrainSpec.Device.CUDA), 2, 1, 48, null, 256, false);

        assertThat(cuda.activations()).isZero();
        assertThat(cuda.gradients()).isEqualTo(table.elements() * 4);
        assertThat(cuda.moments()).isEqualTo(cpu.moments());
        assertThat(cuda.masterWeights()).isEqualTo(cpu.masterWeights());
        assertThat(cuda.computeWeights())
                .as("with half of the copy that two GPU workers share")
                .isEqualTo(cpu.computeWeights() + PassShape.computeWeightBytes(table, precision) / 2);
    }
}
