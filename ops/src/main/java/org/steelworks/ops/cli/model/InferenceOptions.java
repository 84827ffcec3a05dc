package org.steelworks.ops.cli.model;

import java.util.Arrays;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.cli.console.CommandFailure;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The device, precision and quantization options for inference. */
final class InferenceOptions {
    @Mixin
    private DeviceOptions device;

    @Option(
            names = "--precision",
            paramLabel = "PRECISION",
            description = "Precision of matrix products: fp32 or bf16-mixed, which is slower on CPUs without bf16"
                    + " instructions (default: ${DEFAULT-VALUE}).")
    private String precision = TrainSpec.Precision.FP32.key();

    @Option(
            names = "--quantize",
            paramLabel = "TYPE",
            description = "int8: load the weights in 8 bits. Takes less memory and is faster on a CPU, but changes the"
                    + " answers slightly.")
    private String quantize;

    ModelDevice modelDevice() {
        if (quantize != null && !quantize.equals("int8")) {
            throw new CommandFailure(CommandFailure.USAGE, "--quantize " + quantize + ": the only type is int8");
        }
        return quantize == null ? unquantized() : unquantized().quantized();
    }

    /** Like {@link #modelDevice}, but by default the CPU decoder uses the cores that the process's cgroup allows. */
    ModelDevice modelDeviceOnAllCores() {
        return modelDevice()
                .withDecoderThreads(device.decoderThreads(Runtime.getRuntime().availableProcessors()));
    }

    private ModelDevice unquantized() {
        return device.modelDevice(Arrays.stream(TrainSpec.Precision.values())
                .filter(candidate -> candidate.key().equals(precision))
                .findFirst()
                .orElseThrow(() -> new CommandFailure(
                        CommandFailure.USAGE, "--precision " + precision + ": give fp32 or bf16-mixed")));
    }
}
