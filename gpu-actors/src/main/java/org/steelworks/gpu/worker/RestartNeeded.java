package org.steelworks.gpu.worker;

/** Ends a worker process that has no run, because libtorch can give up neither its build nor its CUDA context. */
public final class RestartNeeded extends RuntimeException {
    private static final long serialVersionUID = 1L;

    RestartNeeded(String purpose) {
        super("the worker restarts to " + purpose);
    }
}
