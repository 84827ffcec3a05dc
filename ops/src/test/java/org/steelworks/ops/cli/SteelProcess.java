package org.steelworks.ops.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.platform.machine.WorkerJvm;

/** Runs {@code steel} in a child process. */
public final class SteelProcess {
    private SteelProcess() {}

    /** Starts the command, and appends its standard output and error to {@code log}. */
    public static Process start(Path log, List<String> flags, List<?> arguments) throws IOException {
        File logFile = log.toFile();
        return builder(flags, arguments)
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile))
                .start();
    }

    /**
     * Builds the process without starting it.
     *
     * @param flags the JVM flags
     */
    public static ProcessBuilder builder(List<String> flags, List<?> arguments) {
        // A shell's background jobs ignore SIGINT, and their children inherit that, so restore the default handler.
        List<String> command = new ArrayList<>(List.of("env", "--default-signal=INT"));
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.addAll(WorkerJvm.moduleAccessFlags());
        command.addAll(WorkerJvm.cdsFlags());
        // steel test sets this property where /dev/shm is too small.
        String aeronFolder = System.getProperty("steel.aeron.folder");
        if (aeronFolder != null) {
            command.add("-Dsteel.aeron.folder=" + aeronFolder);
        }
        command.addAll(flags);
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), SteelMain.class.getName()));
        arguments.forEach(argument -> command.add(String.valueOf(argument)));
        return new ProcessBuilder(command);
    }

    /** Sends SIGINT to a command and its workers, as Ctrl-C does, and waits until the command has saved and ended. */
    public static void interrupt(Process node) throws IOException, InterruptedException {
        // The shell's built-in kill needs no package.
        List<String> kill = new ArrayList<>(List.of("sh", "-c", "kill -INT \"$@\"", "sh", Long.toString(node.pid())));
        node.descendants().map(worker -> Long.toString(worker.pid())).forEach(kill::add);
        new ProcessBuilder(kill).start().waitFor();
        assertThat(node.waitFor(2, TimeUnit.MINUTES)).isTrue();
        assertThat(node.exitValue()).isEqualTo(CommandFailure.INTERRUPTED);
    }

    /** Kills a node with SIGKILL, and waits for its workers to exit. */
    public static void kill(Process node) throws InterruptedException {
        List<ProcessHandle> children = node.descendants().toList();
        node.destroyForcibly();
        assertThat(node.waitFor(60, TimeUnit.SECONDS)).isTrue();
        Awaitility.await("workers end with their node")
                .atMost(Duration.ofSeconds(60))
                .until(() -> children.stream().noneMatch(ProcessHandle::isAlive));
    }
}
