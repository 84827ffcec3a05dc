package org.steelworks.gpu.plan;

import java.util.Locale;
import org.steelworks.core.spec.TrainSpec;

/**
 * The capability and memory of one GPU. Settings are chosen to fit {@link #usableBytes}, but work is rejected only if
 * it exceeds {@link #freeBytes}. {@link TrainingFit} and {@link InferenceFit} estimate the needs. Pure.
 *
 * @param capability the compute capability, such as 80 for 8.0
 * @param freeBytes the memory not used by other programs or this process's CUDA context
 */
public record GpuBudget(int capability, long totalBytes, long freeBytes) {
    /** The minimum compute capability for bf16 (Ampere). */
    public static final int MIN_BF16_CAPABILITY = 80;

    private static final long GIB = 1L << 30;

    /** The maximum memory reserved for kernels, cuBLAS and allocator fragmentation. */
    private static final long MAX_RESERVE = GIB;

    private static final int RESERVE_DIVISOR = 16;

    /** The assumed size of a process's CUDA context. */
    private static final long MAX_CUDA_CONTEXT_BYTES = GIB / 2;

    /** The variable that tells a worker how many of its node's workers use its GPU. */
    public static final String WORKERS_VARIABLE = "STEEL_WORKERS_PER_GPU";

    private static final String STOP_ADVICE = "stop the other programs on the GPU (nvidia-smi lists them)";

    /** Whether the message of a failure says that the work would fit if the GPU were idle. */
    public static boolean blamesOtherPrograms(String message) {
        return message.contains(STOP_ADVICE);
    }

    /** An idle GPU of the given size, assumed to support bf16. */
    public static GpuBudget ofSize(long bytes) {
        return new GpuBudget(MIN_BF16_CAPABILITY, bytes, bytes);
    }

    /** The same GPU without other programs. */
    public GpuBudget idle() {
        return new GpuBudget(capability, totalBytes, totalBytes);
    }

    /** The budget of each of {@code count} future processes, after subtracting its CUDA context. */
    public GpuBudget forWorkers(int count) {
        long context = Math.min(MAX_CUDA_CONTEXT_BYTES, totalBytes / RESERVE_DIVISOR);
        return new GpuBudget(capability, totalBytes, Math.max(0, freeBytes / count - context));
    }

    public boolean hasBf16() {
        return capability >= MIN_BF16_CAPABILITY;
    }

    /** Returns the free memory available for tensors, after subtracting the reserve. */
    public long usableBytes() {
        return freeBytes - Math.min(MAX_RESERVE, freeBytes / RESERVE_DIVISOR);
    }

    /** Whether bf16-mixed could replace this precision. */
    boolean canSwitchToBf16(TrainSpec.Precision precision) {
        return hasBf16() && precision == TrainSpec.Precision.FP32;
    }

    /**
     * Completes a message that starts with "X needs" with the required size, the available size and a remedy.
     *
     * @param suggestion a setting change that makes the work fit, or null if there is none
     */
    String shortageMessage(long needed, String suggestion) {
        String available = freeBytes < totalBytes
                ? formatSize(freeBytes) + " free of " + formatSize(totalBytes)
                : formatSize(totalBytes);
        String stopAdvice = freeBytes < totalBytes && needed <= idle().usableBytes() ? STOP_ADVICE + ", or " : "";
        String fallbackAdvice = "use a smaller model or a larger GPU" + (hasBf16() ? "" : " (this one has no bf16)");
        return formatSize(needed) + " of GPU memory, the GPU has " + available + ": " + stopAdvice
                + (suggestion == null ? fallbackAdvice : suggestion);
    }

    /** Formats a size in GiB or MiB for messages. */
    public static String formatSize(long bytes) {
        return bytes >= GIB
                ? String.format(Locale.ROOT, "%.2f GiB", bytes / (double) GIB)
                : String.format(Locale.ROOT, "%.2f MiB", bytes / (double) (1 << 20));
    }
}
