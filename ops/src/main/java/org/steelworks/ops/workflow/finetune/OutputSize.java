package org.steelworks.ops.workflow.finetune;

import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.plan.GpuBudget;

/** The disk space that a run's checkpoints and its export take. */
record OutputSize(RunSpec.Training run) {
    private static final long LARGE_PARAMETERS = 1_000_000_000;

    /** Bytes per parameter: the weight and two optimizer moments. */
    private static final int CHECKPOINT_BYTES_PER_PARAMETER = 3 * Float.BYTES;

    /**
     * Returns whether to export in bf16. A large model trained in bf16 on a GPU gains little from an fp32 export of
     * twice the size.
     */
    boolean exportsBf16() {
        return run.train().device() == TrainSpec.Device.CUDA
                && run.train().precision() == TrainSpec.Precision.BF16_MIXED
                && table().base().elements() > LARGE_PARAMETERS;
    }

    /** @throws IllegalArgumentException if the last checkpoint and the export need more than {@code freeBytes} bytes */
    void requireFreeSpace(long freeBytes) {
        long needed = checkpointBytes() + exportBytes();
        if (needed > freeBytes) {
            throw new IllegalArgumentException(
                    "a checkpoint and the exported model need " + GpuBudget.formatSize(needed)
                            + ", and the disk of --out has " + GpuBudget.formatSize(freeBytes)
                            + " free: make room, or name a folder on another disk");
        }
    }

    /** Returns how many checkpoints fit into half of the space that the export leaves, and at least 1. */
    long affordableCheckpoints(long freeBytes) {
        return Math.max(1, (freeBytes - exportBytes()) / 2 / checkpointBytes());
    }

    long checkpointBytes() {
        return table().elements() * CHECKPOINT_BYTES_PER_PARAMETER;
    }

    long exportBytes() {
        return table().base().elements() * (exportsBf16() ? Short.BYTES : Float.BYTES);
    }

    private ParameterTable table() {
        return ParameterTable.of(run.model().spec());
    }
}
