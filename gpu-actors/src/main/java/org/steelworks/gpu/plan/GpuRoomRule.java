package org.steelworks.gpu.plan;

import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Decides whether other programs leave a job enough of a GPU's memory. Pure.
 *
 * @param totalBytes the memory that programs can use
 * @param usedBytes the memory that all programs use now
 * @param ownBytes the part of it that the node's own processes use. They give it up for the job
 */
public record GpuRoomRule(long totalBytes, long usedBytes, long ownBytes) {
    /** Returns the memory that a run waits for, or 0 if not even an idle GPU could hold it, so that waiting is futile. */
    public long needOf(TrainingFit run) {
        return run.rejectionReason(GpuBudget.ofSize(totalBytes), 0).isPresent() ? 0 : run.bytes() + margin();
    }

    /** Returns the memory that a job waits for after the present amount has proved too little. */
    public long needAfterShortage() {
        return availableBytes() + margin();
    }

    /** Returns why a job must wait, or an empty reason. A job that needs the whole GPU waits until the GPU is idle. */
    public Reason busyReason(String job, long neededBytes) {
        long awaited = Math.min(neededBytes, totalBytes - margin());
        return awaited <= availableBytes()
                ? Reason.NONE
                : ReasonCode.GPU_BUSY.of(
                        GpuBudget.formatSize(totalBytes - availableBytes()),
                        GpuBudget.formatSize(totalBytes),
                        job,
                        GpuBudget.formatSize(awaited));
    }

    private long availableBytes() {
        return totalBytes - Math.max(0, usedBytes - ownBytes);
    }

    /** Covers the CUDA context and fragmentation. A GPU on which others use no more than this counts as idle. */
    private long margin() {
        return totalBytes - GpuBudget.ofSize(totalBytes).usableBytes();
    }
}
