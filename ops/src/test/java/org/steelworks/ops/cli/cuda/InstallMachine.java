package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.gpu.bridge.CudaInstallation;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.ops.cli.SteelProcess;

/** Runs commands as on a machine where {@code steel gpu install} has not run yet. */
final class InstallMachine {
    /** A test may change these between commands. */
    final Map<String, String> environment = new HashMap<>();

    private final Path folder;

    InstallMachine(Path folder) {
        this.folder = folder;
        environment.putAll(Map.of(CudaInstallation.VARIABLE, root().toString(), Libtorch.VARIABLE, ""));
    }

    Path root() {
        return folder.resolve("cuda");
    }

    Process start(Path log, Object... arguments) throws IOException {
        ProcessBuilder builder = SteelProcess.builder(List.of("-XX:+UseSerialGC"), List.of(arguments))
                .directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(log.toFile());
        builder.environment().putAll(environment);
        return builder.start();
    }

    /** Returns the command's output, in one line. */
    String run(int exitCode, Object... arguments) throws IOException, InterruptedException {
        Path log = folder.resolve("output");
        Process process = start(log, arguments);
        try {
            int actual = process.waitFor();
            String output = Files.readString(log).replaceAll("\\s+", " ");
            assertThat(actual).as(output).isEqualTo(exitCode);
            return output;
        } finally {
            SteelProcess.kill(process);
        }
    }
}
