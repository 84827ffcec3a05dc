package org.steelworks.ops.cli.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.SteelProcess;

/** Runs nodes as a container platform does: without a writable home folder, and watched through probes. */
@Timeout(600)
class ContainerNodeSystemTest {
    private static final String HOST = "127.0.0.1";

    @TempDir
    Path dir;

    private final List<Process> nodes = new ArrayList<>();

    @AfterEach
    void stop() throws InterruptedException {
        for (Process node : nodes) {
            node.destroyForcibly().waitFor();
        }
    }

    private void cert(String... arguments) throws IOException {
        List<Object> command = new ArrayList<>(List.of("cert"));
        command.addAll(List.of(arguments));
        command.addAll(List.of(
                "--dir",
                dir.resolve("certs"),
                "--host",
                HOST,
                "--port",
                FreePort.find(),
                "--data-port",
                FreePort.find()));
        CliRun run = CliRun.of(command.toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
    }

    /** Returns the node's health port. */
    private int start(String name) throws IOException {
        int port = FreePort.find();
        ProcessBuilder node = SteelProcess.builder(
                List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dsteel.http.port=" + FreePort.find()),
                List.of(
                        "node",
                        "--join=" + dir.resolve("certs/" + name + ".join"),
                        "--dir=" + dir.resolve(name),
                        "--workers=0",
                        "--health-port=" + port));
        // Not even root can make a folder below a file.
        node.environment()
                .put(
                        "XDG_CONFIG_HOME",
                        Files.writeString(dir.resolve("home"), "")
                                .resolve("config")
                                .toString());
        nodes.add(node.redirectErrorStream(true)
                .redirectOutput(dir.resolve(name + ".log").toFile())
                .start());
        return port;
    }

    private void awaitStatus(int port, String path, int status) {
        HttpClient client = HttpClient.newHttpClient();
        HttpRequest probe = HttpRequest.newBuilder(URI.create("http://" + HOST + ":" + port + path))
                .build();
        await().atMost(Duration.ofMinutes(3))
                .ignoreExceptions()
                .failFast("a node has exited", () -> !nodes.stream().allMatch(Process::isAlive))
                .until(() -> client.send(probe, HttpResponse.BodyHandlers.discarding())
                                .statusCode()
                        == status);
    }

    @Test
    void shouldBeAliveAtOnceAndReadyAsAMember() throws IOException {
        cert("init");
        cert("node", "worker", "--roles=data");

        int worker = start("worker");
        awaitStatus(worker, "/healthz", 200);
        awaitStatus(worker, "/readyz", 503);
        int control = start("node-1");

        awaitStatus(worker, "/readyz", 200);
        awaitStatus(control, "/readyz", 200);
        await().atMost(Duration.ofMinutes(3))
                .untilAsserted(() ->
                        assertThat(dir.resolve("node-1.log")).content().contains("warning: the token was not copied"));
    }
}
