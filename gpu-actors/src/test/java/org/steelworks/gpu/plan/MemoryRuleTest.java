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
    private final TrainSpec train = MemoryPlanTest.train(TrainSpec.Precision.FP32, 0, TrainSpec.Device.CPU);

    @Test
    void shouldRejectAMachineBelowTheMinimumMemory() {
        // a process alone has 270 MiB; weights, a gradient and a share of the moments are another 2 MiB at most
        assertThat(MemoryRule.rejectionReason(table, train, 48, null, 256, 1L << 30)
                        .english())
                .isEmpty();
        assertThat(MemoryRule.rejectionReason(table, train, 48, null, 256, 200L << 20)
                        .english())
                .contains("its machine has 0.2 GiB")
                .contains("needs 0.3 GiB");
    }
}
