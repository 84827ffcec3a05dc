package org.steelworks.gpu.tensor;

import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.gpu.plan.GpuBudget;

/**
 * An error that a GPU reported, as opposed to a wrong argument.
 *
 * @param text libtorch's message, in one line
 */
public record DeviceFault(String text) {
    /** libtorch reports errors as text only. Its advice on debugging and on the allocator is cut off. */
    private static final Pattern MESSAGE =
            Pattern.compile("(?m)(CUDA (?:out of memory|error:|driver error:).*?)\\.?(?: Including | Of the |$)");

    /** The errors that a wrong kernel causes on a sound GPU. */
    private static final Pattern OF_A_KERNEL =
            Pattern.compile("illegal|misaligned|launch failure|invalid program counter");

    private static final String IN_FUSED_TEST = " in the test of the fused kernels";

    private static final CompletableFuture<DeviceFault> FATAL = new CompletableFuture<>();

    /** The fault that caused a failure, if there is one. */
    public static Optional<DeviceFault> of(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            Matcher matcher = MESSAGE.matcher(String.valueOf(cause.getMessage()));
            if (matcher.find()) {
                return Optional.of(new DeviceFault(matcher.group(1)));
            }
        }
        return Optional.empty();
    }

    /** Whether another process's message about its failure says that more free GPU memory might have prevented it. */
    public static boolean isMemoryShortage(String message) {
        Matcher matcher = MESSAGE.matcher(message);
        return matcher.find()
                ? new DeviceFault(matcher.group(1)).outOfMemory()
                : GpuBudget.blamesOtherPrograms(message);
    }

    /** Completes {@link #fatal} if the failure has made CUDA unusable. */
    public static void recordIfFatal(Throwable failure) {
        of(failure).filter(fault -> !fault.outOfMemory()).ifPresent(FATAL::complete);
    }

    /**
     * Returns a future that completes with the fault that made CUDA unusable. It is process-wide, like the CUDA
     * context.
     */
    public static CompletableFuture<DeviceFault> fatal() {
        return FATAL.copy();
    }

    /** Whether this is an out-of-memory error. After any other fault, CUDA is unusable until the process exits. */
    public boolean outOfMemory() {
        return text.contains("out of memory") || text.contains("_ALLOC_FAILED");
    }

    /** Marks this fault as one of the fused kernels, if a kernel can have caused it. */
    public DeviceFault blamingFusedKernels() {
        return OF_A_KERNEL.matcher(text).find() && !blamesFusedKernels() ? new DeviceFault(text + IN_FUSED_TEST) : this;
    }

    /** Whether the fused kernels crashed in their test, so that the next process should not try them. */
    public boolean blamesFusedKernels() {
        return text.endsWith(IN_FUSED_TEST);
    }

    /** Returns a user-facing description of the fault and its remedy. */
    public String advice() {
        return outOfMemory()
                ? "the GPU has too little memory (" + text
                        + "): use a smaller model, fewer or shorter sequences, or stop other programs on it"
                : "the GPU failed (" + text + "): check it with nvidia-smi and steel doctor --gpu";
    }
}
