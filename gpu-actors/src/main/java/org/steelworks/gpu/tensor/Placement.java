package org.steelworks.gpu.tensor;

import org.steelworks.core.spec.TrainSpec;

/** The location of a device's tensors. */
public enum Placement {
    /** The CPU. Tensors share memory with Java's buffers. */
    HOST("cpu"),
    /** The CPU with separate memory, so that it makes the same copies as a GPU. For tests. */
    HOST_APART("cpu"),
    /** The first NVIDIA device that this process may see. */
    CUDA("cuda");

    private final String device;

    Placement(String device) {
        this.device = device;
    }

    /** Returns the placement for a recipe's device. */
    public static Placement of(TrainSpec.Device device) {
        return switch (device) {
            case CPU -> HOST;
            case CUDA -> CUDA;
        };
    }

    /** Kind of the device: {@code cpu} or {@code cuda}. */
    public String device() {
        return device;
    }

    /** Whether kernels compute in the memory of Java's buffers, so that nothing has to be copied. */
    public boolean sharesHostMemory() {
        return this == HOST;
    }
}
