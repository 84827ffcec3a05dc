package org.steelworks.gpu.kernel;

import java.io.Serial;

/**
 * A kernel call failed in libtorch. The contents of its output tensors are undefined. Other calls still work, unless
 * the cause is a fatal {@link org.steelworks.gpu.tensor.DeviceFault}.
 */
public final class KernelException extends RuntimeException {
    @Serial
    private static final long serialVersionUID = 1L;

    private final String kernel;

    KernelException(String kernel, String arguments, Throwable cause) {
        super("kernel " + kernel + " failed with arguments " + arguments + ": " + cause.getMessage(), cause);
        this.kernel = kernel;
    }

    /** Name of the kernel. */
    public String kernel() {
        return kernel;
    }
}
