package org.steelworks.ops.cli.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.SteelProcess;
import org.steelworks.ops.examples.QuickstartCorpus;

/**
 * Kills preprocessing with SIGKILL at random times and restarts it. The output must match an uninterrupted run, for any
 * thread count. Use {@code -Dsteel.prepare.kills=20} for a longer test.
 *
 * <p>The short form is {@code PrepareRunActorTest}.
 */
@Timeout(600)
@Tag("long")
class PrepareKillSystemTest {
    private static final int KILLS = Integer.getInteger("steel.prepare.kills", 2);
    private static final long SEED = Long.getLong("steel.seed", 11);
    private static final int COPIES = Math.max(1, KILLS / 2);
    private static final int MAX_DELAY_MS = 100;

    @TempDir
    private Path folder;

    /** The number of input files. Each is small enough to be one work unit. */
    private long units;

    @BeforeEach
    void writeInputs() throws IOException {
        for (int copy = 0; copy < COPIES; copy++) {
            QuickstartCorpus.write(folder.resolve("in").resolve("copy-" + copy), copy);
            try (Stream<Path> files = Files.walk(raw(copy))) {
                units += files.filter(Files::isRegularFile).count();
            }
        }
    }

    private Path raw(int copy) {
        return folder.resolve("in").resolve("copy-" + copy).resolve("raw");
    }

    private Process start(String out, int threads) throws IOException {
        List<Object> arguments =
                new ArrayList<>(List.of("prepare", "--recipe", "steel-text-corrected", "--trace", "--in"));
        for (int copy = 0; copy < COPIES; copy++) {
            arguments.add(raw(copy));
        }
        arguments.addAll(List.of("--out", folder.resolve(out), "--threads", threads));
        return SteelProcess.builder(List.of("-Xmx512m"), arguments)
                .redirectOutput(folder.resolve(out + ".log").toFile())
                .redirectError(folder.resolve(out + ".err").toFile())
                .start();
    }

    private void runToCompletion(String out, int threads) throws Exception {
        Process process = start(out, threads);
        try {
            assertThat(process.waitFor())
                    .as(Files.readString(folder.resolve(out + ".err")))
                    .isZero();
        } finally {
            process.destroyForcibly();
        }
    }

    private PreprocessingFolder folder(String out) {
        return new PreprocessingFolder(folder.resolve(out));
    }

    /** Waits for the given number of units plus a random delay. Returns whether the process is still running. */
    private boolean awaitUnits(Process process, long units, Random random) throws InterruptedException {
        while (folder("broken").unitsDone() < units && !process.waitFor(2, TimeUnit.MILLISECONDS)) {
            continue;
        }
        return !process.waitFor(random.nextInt(MAX_DELAY_MS), TimeUnit.MILLISECONDS);
    }

    @Test
    void shouldProduceTheSameFilesAsAnUninterruptedRun() throws Exception {
        runToCompletion("whole", 1);

        Random random = new Random(SEED);
        int killed = 0;
        for (int kill = 0; kill < KILLS; kill++) {
            Process process = start("broken", 1 + random.nextInt(8));
            // spreads the kills over the job, starting before the first unit
            killed += awaitUnits(process, units * kill / (KILLS + 1), random) ? 1 : 0;
            process.destroyForcibly().waitFor();
            assertThat(folder("broken").isPublished())
                    .as("kill %d, seed %d", kill, SEED)
                    .isFalse();
        }
        assertThat(killed).as("seed %d", SEED).isEqualTo(KILLS);
        Process publishing = start("broken", 2);
        awaitUnits(publishing, units, random);
        publishing.destroyForcibly().waitFor();

        runToCompletion("broken", 2);
        assertThat(folder("broken").digests())
                .as("seed %d", SEED)
                .isEqualTo(folder("whole").digests());
        runToCompletion("with-8", 8);
        assertThat(folder("with-8").digests()).isEqualTo(folder("whole").digests());
        assertThat(Files.readString(folder.resolve("whole.log"), StandardCharsets.UTF_8))
                .contains("kept");
    }
}
