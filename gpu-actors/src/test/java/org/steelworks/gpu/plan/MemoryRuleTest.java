package org.steelworks.gpu.plan;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.steelworks.core.generation.Machines;
import org.steelworks.core.generation.RankInputs;
import org.steelworks.core.generation.RankPlan;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.testkit.Faults;
import org.steelworks.gpu.fixture.TinyModels;

@Faults(23)
class MemoryRuleTest {
    private final ParameterTable table = TinyModels.table("raw_raw");
    private final TrainSpec train = MemoryPlanTest.trainSpec(TrainSpec.Precision.FP32, 0, TrainSpec.Device.CPU);

    /** Four workers with two leaves each. Within a machine, received gradients are the sender's memory. */
    @Test
    void shouldReportPartsThatAddUpToTheMemoryPlans() {
        for (TrainSpec.Precision precision : TrainSpec.Precision.values()) {
            TrainSpec spec = MemoryPlanTest.trainSpec(precision, 0, TrainSpec.Device.CPU);
            MemoryPlan worker = MemoryPlan.of(table, spec, 4, 2, 48, null, 256, false);
            WorkerMemory memory = MemoryRule.workerMemory(table, spec, 48, null, 256, 0, 0);
            long secondReplicaGradient = 4 * table.elements();

            RankPlan plan = RankPlan.of(RankInputs.uniform(8, Machines.even(1, 4), 2, memory, 0));

            assertThat(plan.fullestMachine().neededBytes())
                    .isEqualTo(4 * (worker.total() - worker.receivedGradients()) + secondReplicaGradient);
        }
    }

    @Test
    void shouldReportWhetherAGpuHasRoomForPartialSums() {
        TrainSpec cuda = MemoryPlanTest.trainSpec(TrainSpec.Precision.FP32, 0, TrainSpec.Device.CUDA);

        assertThat(MemoryRule.workerMemory(table, cuda, 48, null, 256, 0, 1L << 30)
                        .maxDeviceLeaves())
                .isEqualTo(8);
        assertThat(MemoryRule.workerMemory(table, cuda, 48, null, 256, 0, 1024).maxDeviceLeaves())
                .isZero();
    }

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
