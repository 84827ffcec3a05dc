package org.steelworks.ops.cli.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.testkit.Faults;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.FreePort;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.lab.drill.DrillRun;

/** Injects faults into a two-worker cluster with {@code steel drill}. */
@Timeout(900)
class DrillCommandSystemTest {
    @TempDir
    private Path dir;

    private int port;

    private CliRun steel(Object... arguments) {
        List<Object> all = new ArrayList<>(List.of(arguments));
        all.addAll(List.of("--cluster", "http://127.0.0.1:" + port));
        all.addAll(List.of("--token-file", dir.resolve("cluster/node/token")));
        return CliRun.of(all.toArray());
    }

    /** The faster tests of recovery are {@code ClusterSimulationTest} and {@code TrainSystemTest}. */
    @Test
    @Tag("long")
    @Faults({28, 51})
    void shouldPrintExpectedAndObservedRecovery() throws Exception {
        port = FreePort.find();
        Path recipe = DrillRun.write(dir.resolve("work"));
        Path run = dir.resolve("run");
        Process cluster = SteelProcess.start(
                dir.resolve("up.log"),
                List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Xmx512m"),
                List.of(
                        "up",
                        "--dir",
                        dir.resolve("cluster"),
                        "--workers",
                        2,
                        "--port",
                        port,
                        "--join-port",
                        FreePort.find(),
                        "--no-save"));
        try {
            TrainedRun trained = new TrainedRun(run);
            Awaitility.await("the cluster takes the job")
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> steel("submit", recipe, "--dir", run, "--key", "once")
                                    .exitCode()
                            == 0);
            Awaitility.await("two workers train")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> trained.steps() > 5
                            && Files.readString(run.resolve("metrics.jsonl")).contains("\"workers\":2"));

            assertThat(steel("drill", "kill", "node-1/w0").err()).contains("--yes node-1/w0");
            assertThat(steel("drill", "kill", "node-1/w9", "--yes", "node-1/w9").exitCode())
                    .isEqualTo(4);
            assertThat(steel("drill", "kill", "node-1/w0", "--yes", "node-1/w1").err())
                    .contains("nothing was done");
            assertThat(steel("drill", "cut", "node-1", "--yes", "node-1").err()).contains("is not a lab machine");
            CliRun killed = steel("drill", "kill", "node-1/w0", "--yes", "node-1/w0");
            assertThat(killed.out())
                    .contains("promised: the other workers continue")
                    .containsPattern("observed: step \\d+");

            // longer than the media driver's client timeout, as when a laptop sleeps or a virtual machine migrates
            CliRun paused = steel("drill", "hang", "node-1", "--yes", "node-1", "--for", "12s");
            assertThat(paused.out()).as(paused.err()).containsPattern("observed: step \\d+");
            long stepAfterPause = trained.steps();
            Awaitility.await("its feed goes on")
                    .atMost(Duration.ofMinutes(1))
                    .until(() -> trained.steps() > stepAfterPause + 30);

            Path checkpoint = stop(run);
            byte[] before = readLastTensorFile(checkpoint);
            CliRun corrupt = CliRun.of("drill", "corrupt", checkpoint, "--yes", checkpoint);
            assertThat(corrupt.exitCode()).as(corrupt.err()).isZero();
            assertThat(corrupt.out()).contains("was found; the bit is restored");
            assertThat(readLastTensorFile(checkpoint)).isEqualTo(before);
        } finally {
            cluster.destroyForcibly().waitFor();
        }
    }

    /** Stops the run and returns its last checkpoint. */
    private Path stop(Path run) throws IOException {
        String job = steel("jobs", "--json").out().replaceAll("(?s).*\"(pretrain-\\d+)\".*", "$1");
        assertThat(steel("stop", job).exitCode()).isZero();
        Awaitility.await("the run ends with a checkpoint")
                .atMost(Duration.ofSeconds(60))
                .until(() -> Files.readString(run.resolve("events.jsonl")).contains("\"type\":\"ended\""));
        try (Stream<Path> all = Files.list(run.resolve("checkpoints"))) {
            return all.max(Path::compareTo).orElseThrow();
        }
    }

    private static byte[] readLastTensorFile(Path checkpoint) throws IOException {
        try (Stream<Path> files = Files.list(checkpoint)) {
            return Files.readAllBytes(files.filter(file -> file.toString().endsWith(".safetensors"))
                    .max(Path::compareTo)
                    .orElseThrow());
        }
    }
}
