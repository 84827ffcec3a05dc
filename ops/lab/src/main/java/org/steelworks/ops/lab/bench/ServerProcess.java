package org.steelworks.ops.lab.bench;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.ops.platform.machine.WorkerJvm;

/**
 * Runs {@code steel serve} as a child process on a free local port. It stops on {@link #close} or when this process
 * exits.
 */
final class ServerProcess implements AutoCloseable {
    private static final long SHUTDOWN_TIMEOUT_SECONDS = 10;
    private static final String URL_LINE_PREFIX = "API ";

    private final ChildProcess process;
    private final Thread atExit;
    private final String url;

    private ServerProcess(ChildProcess process, Path log) throws IOException {
        this.process = process;
        // Ctrl-C skips finally blocks, so use a shutdown hook.
        this.atExit = new Thread(process::terminate, "end of the server");
        Runtime.getRuntime().addShutdownHook(atExit);
        try {
            this.url =
                    address(new BufferedReader(new InputStreamReader(process.stdout(), StandardCharsets.UTF_8)), log);
        } catch (IOException | RuntimeException e) {
            close();
            throw e;
        }
    }

    /** Starts the server and waits until it is ready. */
    static ServerProcess start(Path model, int slots, int threads, Path folder) throws IOException {
        Path log = folder.resolve("serve-" + slots + ".log");
        List<String> command = new ArrayList<>(WorkerJvm.command(
                WorkerJvm.modelHeapMb(), WorkerJvm.machineMb(), List.of(), "org.steelworks.ops.cli.SteelMain"));
        command.addAll(List.of("serve", model.toString(), "--host", "127.0.0.1", "--port", "0"));
        command.addAll(List.of("--slots", Integer.toString(slots), "--threads", Integer.toString(threads)));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(log.toFile());
        builder.environment().putAll(WorkerJvm.environment(threads));
        // An inherited API key would make the server reject the benchmark's requests.
        builder.environment().remove("STEEL_API_KEY");
        return new ServerProcess(ChildProcess.start(builder), log);
    }

    private static String address(BufferedReader stdout, Path log) throws IOException {
        for (String line = stdout.readLine(); line != null; line = stdout.readLine()) {
            if (line.startsWith(URL_LINE_PREFIX)) {
                return line.substring(URL_LINE_PREFIX.length()).strip();
            }
        }
        throw new BenchFailure("steel serve ended before it answered: "
                + Files.readString(log, StandardCharsets.UTF_8).strip());
    }

    /** Returns the base URL, such as {@code http://127.0.0.1:8000/v1}. */
    String url() {
        return url;
    }

    long pid() {
        return process.pid();
    }

    /** Returns the server's CPU time so far. */
    double cpuSeconds() {
        return process.handle().info().totalCpuDuration().orElse(Duration.ZERO).toNanos() / 1e9;
    }

    @Override
    public void close() {
        process.terminate();
        process.withDeadline(Duration.ofSeconds(SHUTDOWN_TIMEOUT_SECONDS))
                .onExit()
                .join();
        try {
            Runtime.getRuntime().removeShutdownHook(atExit);
        } catch (IllegalStateException e) {
            // The JVM is shutting down. The hook just terminates the server again.
        }
    }
}
