package org.steelworks.ops.cli.train;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.TrainSpec;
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
}
