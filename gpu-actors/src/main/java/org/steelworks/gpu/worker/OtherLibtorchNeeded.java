package org.steelworks.gpu.worker;

/** Thrown if a run needs a different libtorch build than the loaded one, so that the worker process must restart. */
public final class OtherLibtorchNeeded extends RuntimeException {
    private static final long serialVersionUID = 1L;

    OtherLibtorchNeeded(String device) {
        super("the worker restarts to load libtorch for device " + device);
    }
}
