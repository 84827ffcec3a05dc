package org.steelworks.ops.run.plan;

import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.generation.WorkerMemory;
import org.steelworks.core.model.HostPlan;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.kernel.Bfloat16Matmuls;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.plan.DevicePlan;
import org.steelworks.gpu.plan.MemoryPlan;
import org.steelworks.gpu.plan.MemoryRule;
import org.steelworks.gpu.plan.TrainingFit;
import org.steelworks.gpu.tensor.Placement;

/**
 * The work and memory of a run's busiest worker.
 *
 * @param leaves the number of leaves that it computes per step
 * @param device null for a run on CPUs
 */
public record WorkerNeeds(int leaves, MemoryPlan host, DevicePlan device) {
    /** The needs of a new run. */
    public static WorkerNeeds of(RunSpec.Training run, int workers, int sequenceLength, long deviceBytes) {
        return of(run, Arithmetic.NEWEST.forNewRun(run), workers, sequenceLength, deviceBytes);
    }

    /**
     * @param sequenceLength the longest sequence length
     * @param deviceBytes a GPU's memory, or 0 if unknown
     */
    public static WorkerNeeds of(
            RunSpec.Training run, Arithmetic arithmetic, int workers, int sequenceLength, long deviceBytes) {
        ParameterTable table = ParameterTable.of(run.model().spec());
        TrainSpec train = run.train();
        int headChunkRows = SteelDecoder.headChunkRows(table.spec().vocabSize(), train.device(), arithmetic);
        int leaves = (train.leaves() - 1) / workers + 1;
        MemoryPlan host = MemoryPlan.of(
                table,
                train,
                workers,
                Math.min(run.cluster().replicas(), workers),
                sequenceLength,
                run.objective(),
                headChunkRows,
                Bfloat16Matmuls.areUpcast(table, Placement.of(train.device())));
        if (train.device() == TrainSpec.Device.CPU) {
            return new WorkerNeeds(leaves, host, null);
        }
        DevicePlan device =
                DevicePlan.of(table, train, leaves, sequenceLength, run.objective(), headChunkRows, deviceBytes);
        return new WorkerNeeds(leaves, device.sumsOnHost() ? host.withSumsOnHost(table, train, workers) : host, device);
    }

    /** The host's part of a step on GPUs with this much memory, or 0 if that is unknown. */
    public static HostPlan hostPlan(RunSpec.Training run, int workers, int workersOnMachine, long deviceBytes) {
        return new HostPlan(
                ParameterTable.of(run.model().spec()),
                run.train(),
                workers,
                workersOnMachine,
                run.cluster().replicas(),
                deviceBytes > 0
                        && of(run, workers, run.data().sequenceLength(), deviceBytes)
                                .offloadsSums());
    }

    /** What a worker of the run would report. A size of 0 means unknown. */
    public static WorkerMemory reported(
            RunSpec.Training run, Arithmetic arithmetic, long machineBytes, long deviceBytes) {
        ParameterTable table = ParameterTable.of(run.model().spec());
        int headChunkRows =
                SteelDecoder.headChunkRows(table.spec().vocabSize(), run.train().device(), arithmetic);
        return MemoryRule.workerMemory(
                table,
                run.train(),
                run.data().sequenceLength(),
                run.objective(),
                headChunkRows,
                machineBytes,
                deviceBytes);
    }

    /** The GPU memory requirements of any worker of a new run, for sequences of up to {@code sequenceLength} tokens. */
    public static TrainingFit onGpu(RunSpec.Training run, int sequenceLength) {
        return onGpu(run, Arithmetic.NEWEST.forNewRun(run), sequenceLength);
    }

    /** The same for a run with this version. */
    public static TrainingFit onGpu(RunSpec.Training run, Arithmetic arithmetic, int sequenceLength) {
        ParameterTable table = ParameterTable.of(run.model().spec());
        int headChunkRows = SteelDecoder.headChunkRows(table.spec().vocabSize(), TrainSpec.Device.CUDA, arithmetic);
        return new TrainingFit(table, run.train(), sequenceLength, run.objective(), headChunkRows);
    }

    /** Whether leaf gradients are summed on the host because the GPU is too small. */
    public boolean offloadsSums() {
        return device != null && device.sumsOnHost() && leaves > 1;
    }
}
