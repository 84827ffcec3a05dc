package org.steelworks.ops.workflow.quickstart;

import java.util.List;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.ops.run.plan.WorkerNeeds;

/**
 * The device for a new quickstart.
 *
 * @param gpu a worker's memory budget on the GPU with the least free memory; null on the CPU
 */
public record QuickstartDevice(GpuBudget gpu) {
    static final QuickstartDevice CPU = new QuickstartDevice(null);

    /** Enough for the bundled model, and for the smallest model that is trained on a user's text. */
    private static final long MIN_BYTES = 256L << 20;

    /**
     * @param gpus the GPUs, assigned to the workers round-robin
     * @throws DeviceMissingException if a GPU has too little free memory
     */
    public static QuickstartDevice of(List<GpuBudget> gpus, int workers) {
        GpuBudget smallest = null;
        for (int i = 0; i < Math.min(workers, gpus.size()); i++) {
            GpuBudget workerBudget = gpus.get(i).forWorkers((workers - i + gpus.size() - 1) / gpus.size());
            if (workerBudget.usableBytes() < MIN_BYTES) {
                throw new DeviceMissingException(
                        "a worker needs " + GpuBudget.formatSize(MIN_BYTES) + " of GPU memory, and GPU " + i + " has "
                                + GpuBudget.formatSize(workerBudget.usableBytes())
                                + " left for it: stop the other programs on the GPU (nvidia-smi lists them), or give "
                                + (workers > 1 ? "fewer --workers or " : "") + "--device cpu");
            }
            smallest = smallest == null || workerBudget.freeBytes() < smallest.freeBytes() ? workerBudget : smallest;
        }
        return new QuickstartDevice(smallest);
    }

    public TrainSpec.Precision precision() {
        return gpu != null && gpu.hasBf16() ? TrainSpec.Precision.BF16_MIXED : TrainSpec.Precision.FP32;
    }

    /** Lines of a recipe's {@code train} section, without the indent of the first. */
    String recipeKeys() {
        return (gpu == null ? "" : "device: cuda\n  ") + "precision: "
                + precision().key();
    }

    boolean fits(RunSpec.Training run) {
        return gpu == null
                || WorkerNeeds.onGpu(run, run.data().sequenceLength()).fits(gpu);
    }
}
