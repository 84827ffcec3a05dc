package org.steelworks.ops.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.PodProcesses;

/** Tests what {@code steel node} waits for and what it refuses. No process gets as far as starting its node. */
class NodeStartTest {
    @TempDir
    Path dir;

    private PodProcesses pods;
    private String controlFile;

    @BeforeEach
    void createCluster() throws IOException {
        pods = new PodProcesses(dir);
        // The registry port is the one that is free.
        controlFile = pods.cert("init", "--host", "control.test", "--port", FreePort.find() - 100);
    }

    @AfterEach
    void stop() throws InterruptedException {
        pods.killAll();
    }

    @Test
    void shouldWaitUntilItsOwnNameResolves() throws Exception {
        pods.start("node-1", 0, "--join", controlFile);
        pods.awaitMessage("node-1", "Waiting, and trying again: this node's name control.test cannot be resolved");

        pods.publish("control.test", "192.0.2.7");

        pods.awaitMessage("node-1", "it is for the machine at control.test, and this one has");
        assertThat(pods.process("node-1").waitFor()).isEqualTo(1);
        assertThat(pods.log("node-1")).map(line -> line.path("level").asText()).endsWith("WARN", "ERROR");
    }

    @Test
    void shouldWaitForTheControlNodeBeforeItEnrols() throws Exception {
        pods.start("pod", 0, "--join", pods.cert("invite", "--ephemeral"), "--name", "pod");
        pods.awaitMessage("pod", "the control node's name control.test cannot be resolved");

        pods.publish("control.test", "127.0.0.1");

        pods.awaitMessage("pod", "Waiting, and trying again: the control node at control.test");
        assertThat(dir.resolve("pod")).doesNotExist();
    }

    @Test
    void shouldRefuseUnusableTokenFiles() throws IOException {
        Path weak = Files.writeString(dir.resolve("weak"), "secret");
        Path good = Files.writeString(dir.resolve("good"), "3f9a1c77e2b04d5896a0c3e1f7b2d648");
        String worker = pods.cert("node", "worker", "--host", "127.0.0.1");

        Map.of(
                        "--admin-token-file " + weak + ": the token has 6 characters",
                        List.of("--admin-token-file=" + weak),
                        "--viewer-token-file: ",
                        List.of("--viewer-token-file=" + dir.resolve("absent")),
                        "have the same token",
                        List.of("--admin-token-file=" + good, "--viewer-token-file=" + good),
                        "worker is not a control node",
                        List.of("--admin-token-file=" + good))
                .forEach((cause, options) -> {
                    List<Object> command = new ArrayList<>(List.of(
                            "node",
                            "--join",
                            worker,
                            "--workers=0",
                            "--dir",
                            dir.resolve("worker"),
                            "--bind=127.0.0.1"));
                    command.addAll(options);
                    CliRun run = CliRun.of(command.toArray());
                    assertThat(run.err()).contains(cause);
                    assertThat(run.exitCode()).isNotZero();
                });
    }
}
