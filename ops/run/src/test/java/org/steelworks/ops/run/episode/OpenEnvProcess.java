package org.steelworks.ops.run.episode;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** A server of the Python package openenv on loopback. {@code .ci/openenv} installs it. */
public final class OpenEnvProcess implements AutoCloseable {
    /** Runs Python with OpenEnv and OpenAI's client. */
    static final String PYTHON =
            Path.of(System.getProperty("steel.home"), ".ci", "openenv").toString();

    private final Process process;
    private final int port;

    /** Starts a script that takes {@code --port}, and waits until it listens. */
    public OpenEnvProcess(Path script, Path log) throws IOException {
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        process = python(log, script.toString(), "--port", String.valueOf(port));
        boolean isReady = false;
        try {
            await().atMost(Duration.ofMinutes(10)).until(() -> !process.isAlive() || isListening());
            isReady = process.isAlive();
        } finally {
            if (!isReady) {
                close();
            }
        }
        if (!isReady) {
            throw new IOException(Files.readString(log));
        }
    }

    static Process python(Path log, String... arguments) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(PYTHON).redirectErrorStream(true).redirectOutput(log.toFile());
        builder.command().addAll(List.of(arguments));
        return builder.start();
    }

    private boolean isListening() {
        try (Socket socket = new Socket("127.0.0.1", port)) {
            return socket.isConnected();
        } catch (IOException notYet) {
            return false;
        }
    }

    public String url() {
        return "http://127.0.0.1:" + port;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
