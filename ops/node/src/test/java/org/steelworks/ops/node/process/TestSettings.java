package org.steelworks.ops.node.process;

import java.util.List;
import org.steelworks.core.spec.TrainSpec;

/** Training settings for tests that start no training. */
public final class TestSettings {
    private TestSettings() {}

    public static TrainSpec on(TrainSpec.Device device) {
        return TrainSpec.builder()
                .steps(1)
                .globalBatch(1)
                .microBatch(1)
                .optimizer(new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0, List.of(), 1))
                .seed(1)
                .device(device)
                .build();
    }
}
