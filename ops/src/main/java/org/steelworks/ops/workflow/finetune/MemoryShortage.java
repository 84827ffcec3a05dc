package org.steelworks.ops.workflow.finetune;

import java.util.Locale;
import java.util.Optional;
import org.steelworks.gpu.plan.GpuBudget;

/**
 * Describes why a run does not fit into memory.
 *
 * @param sizes the required and available memory, as text
 * @param otherRemedies remedies other than a smaller workload; may be empty
 */
record MemoryShortage(String sizes, String otherRemedies) {
    /** Empty if the memory is enough. */
    static Optional<MemoryShortage> onHost(long needed, long memory, String machine) {
        String sizes = String.format(
                Locale.ROOT, "%.1f GiB of memory, and %s has %.1f GiB", needed / 0x1p30, machine, memory / 0x1p30);
        return needed <= memory ? Optional.empty() : Optional.of(new MemoryShortage(sizes, ""));
    }

    /** @param bytes the teacher's part of the required memory, or 0 */
    MemoryShortage withTeacher(long bytes) {
        return bytes == 0
                ? this
                : new MemoryShortage(
                        sizes + " (the teacher takes " + GpuBudget.formatSize(bytes) + ")",
                        " or a smaller --teacher" + otherRemedies);
    }

    static MemoryShortage onGpu(long needed, GpuBudget gpu) {
        // this command and the worker each have a CUDA context
        boolean fitsOnIdleGpu = needed <= gpu.idle().forWorkers(1).forWorkers(1).usableBytes();
        return new MemoryShortage(
                GpuBudget.formatSize(needed) + " of GPU memory"
                        + (gpu.hasBf16() ? "" : " in fp32 (this GPU has no bf16)")
                        + ", and " + GpuBudget.formatSize(gpu.usableBytes()) + " of the GPU's "
                        + GpuBudget.formatSize(gpu.totalBytes()) + " are available",
                (fitsOnIdleGpu ? ", stop the other programs on the GPU (nvidia-smi lists them)" : "")
                        + ", or give --device cpu");
    }
}
