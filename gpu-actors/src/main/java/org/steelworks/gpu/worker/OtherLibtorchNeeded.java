package org.steelworks.gpu.worker;

/** A run takes another build of libtorch than the worker has loaded, so the worker needs a new process. */
public final class OtherLibtorchNeeded extends RuntimeException {
    private static final long serialVersionUID = 1L;

    OtherLibtorchNeeded(String device) {
        super("the worker restarts to load libtorch for device " + device);
    }
}
