package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.testkit.Faults;
import org.steelworks.gpu.fixture.TinyModels;

@Faults(23)
class MemoryRuleTest {
    private final ParameterTable table = TinyModels.table("raw_raw");
    private final TrainSpec train = MemoryPlanTest.trainSpec(TrainSpec.Precision.FP32, 0, TrainSpec.Device.CPU);

    @Test
    void shouldRejectAMachineBelowTheMinimumMemory() {
        // The process overhead is 270 MiB. Weights, gradients and the optimizer state shard add at most 2 MiB.
        assertThat(MemoryRule.rejectionReason(table, train, 48, null, 256, 1L << 30)
                        .english())
                .isEmpty();
        assertThat(MemoryRule.rejectionReason(table, train, 48, null, 256, 200L << 20)
                        .english())
                .contains("its machine has 0.2 GiB")
                .contains("needs 0.3 GiB");
    }
}
