package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.plan.GpuBudget;
import org.steelworks.gpu.tensor.DeviceMissingException;
import org.steelworks.gpu.tensor.GpuProbe;
import org.steelworks.gpu.tensor.GpuSetup;
import org.steelworks.gpu.tensor.Placement;
import picocli.CommandLine.Option;

/**
 * The {@code --device} option of commands that write their own recipe. The default is to use GPUs if they are set up.
 */
public final class DeviceChoice {
    private static final String SETTING = "train.device=";
    private static final Pattern CUDA_RECIPE = Pattern.compile("(?m)^  device: +[\"']?cuda");

    @Option(
            names = "--device",
            paramLabel = "DEVICE",
            description = "Device: cpu or cuda (default: cuda if an NVIDIA GPU is set up).")
    private String device;

    /** The device that the option or one of these {@code key=value} settings names. */
    public Optional<TrainSpec.Device> requested(List<String> settings) {
        Optional<TrainSpec.Device> fromSettings = settings.stream()
                .filter(setting -> setting.startsWith(SETTING))
                .reduce((earlier, later) -> later)
                .map(setting -> parse(
                        "--set " + SETTING, setting.substring(SETTING.length()).replaceAll("[\"'\\s]", "")));
        if (fromSettings.isPresent() && requested().isPresent() && !fromSettings.equals(requested())) {
            throw new IllegalArgumentException("--device and --set train.device differ: give one of them");
        }
        return requested().or(() -> fromSettings);
    }

    /** The device that the option names. */
    public Optional<TrainSpec.Device> requested() {
        return Optional.ofNullable(device).map(value -> parse("--device ", value));
    }

    private static TrainSpec.Device parse(String option, String value) {
        return Keyed.find(TrainSpec.Device.class, value)
                .orElseThrow(() -> new IllegalArgumentException(option + value + ": give cpu or cuda"));
    }

    /** Returns the device of a recipe that the command wrote earlier, and refuses an option that names another. */
    public TrainSpec.Device requireSame(Path recipe, String folderOption) throws IOException {
        TrainSpec.Device originalDevice =
                CUDA_RECIPE.matcher(Files.readString(recipe)).find() ? TrainSpec.Device.CUDA : TrainSpec.Device.CPU;
        if (requested().orElse(originalDevice) != originalDevice) {
            throw new IllegalArgumentException("--device is " + device + ", but the run in " + recipe.getParent()
                    + " began on " + originalDevice.key() + ": leave out --device, or name another folder with "
                    + folderOption);
        }
        return originalDevice;
    }

    /**
     * Returns this machine's first GPU and the identical ones that follow it; empty for a run on the CPU.
     *
     * @param log receives a notice if the CPU will be used on a machine with a GPU
     * @throws DeviceMissingException if a GPU is requested or set up, but cannot be used
     */
    public static List<GpuBudget> gpus(Optional<TrainSpec.Device> requested, Consumer<String> log) {
        GpuSetup setup = GpuSetup.detect();
        if (!requested.map(TrainSpec.Device.CUDA::equals).orElse(setup.ready())) {
            setup.cpuNotice(requested.isEmpty() ? "" : "start a new run with --device cuda")
                    .ifPresent(log);
            return List.of();
        }
        if (!setup.ready()) {
            throw new DeviceMissingException("device cuda: " + setup.problem() + ", or start a run with --device cpu");
        }

        try (DeviceThread thread = DeviceThread.start(Placement.CUDA, DeviceSettings.DEFAULT)) {
            GpuBudget first = thread.call("measure the GPU", GpuProbe::require);
            // different GPU models give different numerical results, so they cannot share a run
            return GpuProbe.all().stream()
                    .takeWhile(gpu -> gpu.capability() == first.capability() && gpu.totalBytes() == first.totalBytes())
                    .toList();
        }
    }

    /** Describes the chosen GPUs in one line for the user. */
    public static String describe(int gpus, GpuBudget first, TrainSpec.Precision precision) {
        return "Device: " + gpus + (gpus == 1 ? " GPU" : " GPUs") + " with " + GpuBudget.formatSize(first.freeBytes())
                + " free of " + GpuBudget.formatSize(first.totalBytes()) + ", in " + precision.key()
                + (first.hasBf16() ? "" : " because the card has no bf16");
    }

    /** Returns the device on which this process generates text with a run's model. */
    public static ModelDevice forInference(RunSpec.Training run) {
        int threads = run.cluster().threadsPerWorker();
        return run.train().device() == TrainSpec.Device.CUDA
                ? new ModelDevice(Placement.CUDA, threads, run.train().precision())
                : ModelDevice.cpu(threads);
    }
}
