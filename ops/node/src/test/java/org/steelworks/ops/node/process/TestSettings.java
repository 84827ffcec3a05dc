package org.steelworks.ops.node.process;

import java.util.List;
import org.steelworks.core.spec.TrainSpec;

/** Training settings for tests that start no training. */
public final class TestSettings {
    private TestSettings() {}

    public static TrainSpec on(TrainSpec.Device device) {
        return new TrainSpec(
                1,
                1,
                1,
                1,
                new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0, List.of(), 1),
                new TrainSpec.Schedule(TrainSpec.Schedule.Shape.CONSTANT, 0, 0, 1),
                TrainSpec.Precision.FP32,
                1,
                -100,
                new TrainSpec.Loss(TrainSpec.Loss.Normalize.MICRO_BATCH, 0, 0, 1),
                TrainSpec.NonFinite.STOP,
                0,
                0,
                0,
                device,
                List.of());
    }
}
