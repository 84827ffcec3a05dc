package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.TinyModels;

class TrafficPlanTest {
    private final ParameterTable table = TinyModels.smallDenseTable();

    private TrafficPlan plan(int leaves, int machines, int workers, int replicas) {
        return TrafficPlan.of(table, trainSpec(leaves), Machines.even(machines, workers), replicas);
    }

    private static TrainSpec trainSpec(int leaves) {
        return MemoryPlanTest.trainSpec(TrainSpec.Precision.FP32, 0, TrainSpec.Device.CPU)
                .withBatch(2 * leaves, 2);
    }

    /**
     * Each machine's leaves form one subtree, so every machine except the primary's sends one gradient and receives one
     * result.
     */
    @ParameterizedTest
    @CsvSource({
        "8, 2, 2, 2, 1",
        "8, 2, 4, 2, 1",
        "8, 2, 8, 8, 1",
        "8, 2, 8, 1, 1",
        "8, 4, 8, 2, 3",
        "12, 3, 3, 2, 2",
        "12, 3, 12, 1, 2"
    })
    void shouldScaleTrafficWithMachinesAndNotWorkers(
            int leaves, int machines, int workers, int replicas, int remoteMachines) {
        assertThat(plan(leaves, machines, workers, replicas).totalBytes())
                .isEqualTo(2L * remoteMachines * table.elements() * 4);
    }

    @Test
    void bf16ReductionHalvesGradientTrafficButNotWeightTraffic() {
        TrainSpec trainSpec = trainSpec(8).withReduceDtype(TrainSpec.ReduceDtype.BF16);

        assertThat(TrafficPlan.of(table, trainSpec, Machines.even(2, 2), 2).totalBytes())
                .isEqualTo(table.elements() * (2 + 2));
        assertThat(TrafficPlan.of(table, trainSpec, Machines.even(2, 2), 1).totalBytes())
                .isEqualTo(table.elements() * (2 + 4));
    }

    @Test
    void aSingleMachineHasNoNetworkTraffic() {
        assertThat(plan(8, 1, 4, 2)).isEqualTo(new TrafficPlan(0, 0, 0));
    }

    @Test
    void shouldAddTheDurationsOfBothPhases() {
        assertThat(new TrafficPlan(30, 20, 100).seconds(10)).isEqualTo(5);
    }
}
