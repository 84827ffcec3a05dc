package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.steelworks.core.io.ChildProcess;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.remote.http.HttpFailure;
import org.steelworks.ops.remote.http.JsonHttp;

/** A {@code llama-server} on loopback. {@code .ci/llama-cpp} installs it. */
final class LlamaServer implements AutoCloseable {
    private final Process process;
    private final String url;

    private LlamaServer(Process process, String url) {
        this.process = process;
        this.url = url;
    }

    /** The path of one of llama.cpp's programs. */
    static String program(String name) throws IOException {
        try (ChildProcess tools =
                ChildProcess.start(new ProcessBuilder(System.getProperty("steel.home") + "/.ci/llama-cpp"))) {
            String folder = new String(tools.stdout().readAllBytes(), StandardCharsets.UTF_8).strip();
            if (tools.waitFor() != 0) {
                throw new IOException(tools.stderrTail());
            }
            return folder + "/" + name;
        }
    }

    /** Runs one of llama.cpp's programs to its end. */
    static void run(String name, String... arguments) throws IOException {
        ProcessBuilder command = new ProcessBuilder(program(name));
        command.command().addAll(List.of(arguments));
        try (ChildProcess child = ChildProcess.start(command)) {
            child.stdout().readAllBytes();
            assertThat(child.waitFor()).as(child.stderrTail()).isZero();
        }
    }

    /** Starts a server as the export advises, and waits until it has loaded the file. */
    static LlamaServer start(Path file, String... options) throws IOException {
        int port = FreePort.find();
        List<String> command = new ArrayList<>(List.of(
                program("llama-server"),
                "-m",
                file.toString(),
                "--jinja",
                "--host",
                "127.0.0.1",
                "--port",
                Integer.toString(port),
                "--threads",
                "1",
                "--offline"));
        command.addAll(List.of(options));
        Path log = Files.createTempFile(file.getParent(), "llama-server", ".log");
        Process process = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        LlamaServer server = new LlamaServer(process, "http://127.0.0.1:" + port);
        try {
            await().forever().until(() -> !process.isAlive() || server.isReady());
            assertThat(process.isAlive())
                    .as(new String(Files.readAllBytes(log), StandardCharsets.UTF_8))
                    .isTrue();
            return server;
        } catch (RuntimeException | AssertionError e) {
            server.close();
            throw e;
        }
    }

    private boolean isReady() {
        try {
            new JsonHttp(Map.of()).send("GET", URI.create(url + "/health"), null, null);
            return true;
        } catch (HttpFailure loading) {
            return false;
        }
    }

    JsonNode get(String path) throws IOException {
        return Steel.JSON.readTree(URI.create(url + path).toURL());
    }

    String url() {
        return url;
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
