package org.steelworks.ops.platform.machine;

import org.steelworks.gpu.kernel.DeviceFingerprint;
import org.steelworks.gpu.tensor.CudaDriver;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.gpu.tensor.Placement;

/**
 * The compute capabilities of a machine.
 *
 * @param cpuBf16 whether the CPU has bf16 instructions
 * @param gpus the number of GPUs that are set up for this process
 * @param gpuCapability the first GPU's compute capability, such as 80 for 8.0; 0 without a GPU
 * @param gpuMemory the first GPU's memory in bytes
 */
public record Processors(boolean cpuBf16, int gpus, int gpuCapability, long gpuMemory) {

    /** Detects the capabilities without loading libtorch or allocating GPU memory. */
    public static Processors read() {
        boolean bf16 = DeviceFingerprint.hasNativeBf16(Placement.HOST);
        Processors cpu = new Processors(bf16, 0, 0, 0);
        GpuSetup setup = GpuSetup.detect();
        try {
            return setup.ready()
                    ? new Processors(bf16, setup.count(), CudaDriver.capability(), CudaDriver.memoryBytes())
                    : cpu;
        } catch (DeviceMissingException e) {
            // a worker could not use a GPU that the driver cannot describe
            return cpu;
        }
    }
}
