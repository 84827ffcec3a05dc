package org.steelworks.ops.cli.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.LabRun;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.cli.TrainedRun;

/**
 * Tests training with an undersized {@code /dev/shm}, in a private mount namespace. {@code LinkMonitorTest} is the
 * faster counterpart.
 */
@Tag("long")
@Timeout(600)
@Tag("needs-root")
class SharedMemorySystemTest {
    @TempDir
    private Path dir;

    @Test
    void shouldRejectTheContainerDefaultAndTrainWithTheSuggestedSize() throws Exception {
        Path recipe = TinyRun.write(dir, 3);

        assertThat(train(recipe, 64, 1)).contains("/dev/shm has 64 MiB free", "need 72 MiB", "--shm-size");
        train(recipe, 72, 0);
        assertThat(new TrainedRun(dir.resolve("run-72")).steps()).isEqualTo(3);
    }

    private String train(Path recipe, int mib, int exitCode) throws Exception {
        ProcessBuilder steel = SteelProcess.builder(
                LabRun.SMALL_JVM_FLAGS, List.of("train", recipe, "--dir", dir.resolve("run-" + mib), "--workers", 1));
        String mountScript = "mount -t tmpfs -o size=" + mib + "m small /dev/shm && exec \"$@\"";
        steel.command().addAll(0, List.of("unshare", "-m", "sh", "-c", mountScript, "sh"));
        Process process = steel.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
        return output;
    }

    @Test
    void shouldReportFullSharedMemoryAndTrainOnceItGrows() throws Exception {
        try (LabRun lab = new LabRun(dir.resolve("lab"))) {
            int machine = lab.lab().add();
            await("it serves").atMost(LabRun.TIMEOUT).until(lab.lab()::isServing);
            // Enough for only one of the two streams between the data feed and the worker.
            resize(lab.lab().node(machine), 64);
            TrainedRun run = lab.submit(TinyRun.write(lab.lab().folder(1).resolve("job"), TinyRun.ENDLESS));

            await("the job says why")
                    .atMost(LabRun.TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(lab.steel("status").out())
                            .contains("/dev/shm of machine-1 is full", "--shm-size"));
            assertThat(run.steps()).isZero();

            resize(lab.lab().node(machine), 256);
            await("it trains").atMost(LabRun.TIMEOUT).until(() -> run.steps() > 0);
        }
    }

    private static void resize(ProcessHandle node, int mib) throws Exception {
        Process mount = new ProcessBuilder(
                        "nsenter", "-m", "-t", "" + node.pid(), "mount", "-o", "remount,size=" + mib + "m", "/dev/shm")
                .inheritIO()
                .start();
        assertThat(mount.waitFor()).isZero();
    }
}
