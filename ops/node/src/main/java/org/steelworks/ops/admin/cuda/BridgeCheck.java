package org.steelworks.ops.admin.cuda;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.Libtorch;
import org.steelworks.ops.platform.machine.WorkerJvm;

/** Loads a bridge and the kernels, without a GPU. A damaged library can crash its process, so this has one of its own. */
public final class BridgeCheck {
    /** Loading reads several gigabytes, perhaps from a network file system. */
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private static final int MEMORY_MB = 256;

    private BridgeCheck() {}

    /** Returns why the bridge in a folder does not work, or empty if it does. */
    static Optional<String> failure(Path folder) throws IOException {
        List<String> flags =
                List.of("-XX:TieredStopAtLevel=1", "-XX:+SuppressFatalErrorMessage", "-XX:-CreateCoredumpOnCrash");
        List<String> command =
                new ArrayList<>(WorkerJvm.command(MEMORY_MB, MEMORY_MB, flags, BridgeCheck.class.getName()));
        command.add(folder.toString());
        ProcessBuilder builder = new ProcessBuilder(command).redirectOutput(Redirect.DISCARD);
        builder.environment().keySet().removeAll(List.of(Libtorch.PATH_VARIABLE, Libtorch.VARIABLE));
        try (ChildProcess check = ChildProcess.start(builder).withDeadline(TIMEOUT)) {
            int exitCode = check.waitFor();
            String errors = check.stderrTail().replaceFirst(".* \\| ", "");
            return exitCode == 0
                    ? Optional.empty()
                    : Optional.of(exitCode == 1 ? errors : "its test ended with exit code " + exitCode);
        }
    }

    /** @param arguments the bridge's folder */
    public static void main(String[] arguments) {
        try {
            Libtorch.loadBridge(Path.of(arguments[0]));
            KernelLibrary.open().close();
        } catch (RuntimeException | LinkageError e) {
            System.err.println(Libtorch.describe(e));
            System.exit(1);
        }
    }
}
