package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;

/** Tests {@code steel doctor --join}, connecting only to loopback. */
@Timeout(120)
class DoctorJoinTest {
    @TempDir
    Path dir;

    private int controlPort;
    private int port;

    @BeforeEach
    void makeCluster() throws IOException {
        controlPort = FreePort.find();
        port = FreePort.find();
        assertThat(CliRun.of("cert", "init", "--host", "127.0.0.1", "--port", controlPort, "--dir", dir.resolve("c"))
                        .exitCode())
                .isZero();
    }

    private Path createJoinFile(String name, String host) throws IOException {
        CliRun result = CliRun.of(
                "cert",
                "node",
                name,
                "--host",
                host,
                "--port",
                port,
                "--data-port",
                FreePort.find(),
                "--dir",
                dir.resolve("c"));
        assertThat(result.exitCode()).as(result.err()).isZero();
        return dir.resolve("c").resolve(name + ".join");
    }

    private static JsonNode finding(CliRun run, String item) throws IOException {
        for (JsonNode finding : new ObjectMapper().readTree(run.out())) {
            if (finding.path("item").asText().equals(item)) {
                return finding;
            }
        }
        throw new AssertionError("no " + item + " in " + run.out());
    }

    @Test
    void shouldReportAnUnreachableControlNode() throws IOException {
        CliRun run = CliRun.of("doctor", "--join", createJoinFile("gpu-2", "127.0.0.1"), "--workers", 1, "--json");

        assertThat(run.exitCode()).as(run.err()).isEqualTo(1);
        assertThat(finding(run, "control node").path("found").asText())
                .isEqualTo("the connection from 127.0.0.1 to 127.0.0.1, TCP port " + controlPort
                        + ", reaches a closed port");
        assertThat(finding(run, "address").path("state").asText()).isEqualTo("ok");
        assertThat(finding(run, "TCP ports").path("state").asText()).isEqualTo("ok");
        assertThat(finding(run, "libtorch").path("state").asText())
                .as("the general checks also run with --join")
                .isEqualTo("ok");
    }

    @Test
    void shouldDetectPortsInUseAndAJoinFileForAnotherHost() throws IOException {
        Path file = createJoinFile("gpu-3", "192.0.2.7");
        try (ServerSocket taken = new ServerSocket(port, 1, InetAddress.getByName("0.0.0.0"))) {
            CliRun run = CliRun.of("doctor", "--join", file, "--json");

            assertThat(run.exitCode()).isEqualTo(1);
            assertThat(finding(run, "address").path("found").asText())
                    .startsWith("the file is for the machine at 192.0.2.7, and this one has ");
            assertThat(finding(run, "TCP ports").path("found").asText())
                    .startsWith(taken.getLocalPort() + " cannot be bound");
        }
    }

    @Test
    void shouldCheckLocalConfigOverrides() throws IOException {
        Path local = Files.writeString(dir.resolve("local.conf"), "steel.aeron.udp-mtu = 1024");

        CliRun run = CliRun.of("doctor", "--join", createJoinFile("gpu-2", "127.0.0.1"), "--config", local, "--json");

        assertThat(finding(run, "MTU").path("found").asText()).endsWith("makes packets of 1052");
    }

    @ParameterizedTest
    @CsvSource({
        "steel.worker.thread = 2, steel.worker.thread is unknown",
        "steel.worker.threads = 0, steel.worker.threads: it must be from 1",
        "steel.node.name = other, steel.node.name comes from the join file",
    })
    void shouldNotStartANodeWithInvalidLocalSettings(String line, String reason) throws IOException {
        Path local = Files.writeString(dir.resolve("local.conf"), "\n" + line);

        CliRun run = CliRun.of(
                "node", "--join", createJoinFile("gpu-2", "127.0.0.1"), "--config", local, "--dir", dir.resolve("n"));

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains(local + " line 2: " + reason);
    }

    @Test
    void shouldRejectInvalidArguments() {
        assertThat(CliRun.of("doctor", "--workers", 2).err()).contains("--workers requires --join");
        assertThat(CliRun.of("doctor", "--join", dir.resolve("none.join")).err())
                .contains("there is no such file; steel cert node writes it");
    }
}
