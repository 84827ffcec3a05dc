package org.steelworks.gpu.worker;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that native memory does not grow with the number of steps. After a warm-up, a child process samples its
 * anonymous resident memory and its allocated bytes every twenty steps. The test uses their least-squares slopes,
 * because each garbage collection frees about 400 KB.
 *
 * <p>The heap is fixed and pre-touched, so only native memory can grow. Resident memory alone would miss a small leak,
 * which first fills the allocator's free space.
 *
 * <p>{@code TrainingPassTest} is the quick version. It counts the tensors that a pass leaves open.
 */
@Tag("long")
@Timeout(600)
class NativeMemoryTest {
    private static final int INTERVAL = 20;
    /** The maximum allowed growth in bytes per step. */
    private static final double MAX_SLOPE = 1_000_000.0 / 1_000;

    private static final int LEAK_BYTES_PER_STEP = 4096;

    private static final int WARM_UP = 1_000;
    private static final int STEPS = 2_000;
    /** The number of final steps that leak on purpose. */
    private static final int LEAKING_STEPS = 1_000;

    private static final int RESIDENT_COLUMN = 1;
    private static final int ALLOCATED_COLUMN = 2;

    /** Memory samples as [step, resident bytes, allocated bytes]. */
    private static List<double[]> readings;

    @BeforeAll
    static void train(@TempDir Path dir) throws Exception {
        readings = run(dir).stream()
                .map(line -> Stream.of(line.split(" "))
                        .mapToDouble(Double::parseDouble)
                        .toArray())
                .toList();
        assertThat(readings).hasSize((STEPS + LEAKING_STEPS) / INTERVAL);
    }

    @Test
    void doesNotGrowInTwoThousandSteps() {
        List<double[]> normal = readings.subList(0, STEPS / INTERVAL);
        assertThat(slope(normal, RESIDENT_COLUMN)).isLessThan(MAX_SLOPE);
        assertThat(slope(normal, ALLOCATED_COLUMN)).isLessThan(MAX_SLOPE);
    }

    @Test
    void shouldDetectALeakOfFourKilobytesPerStep() {
        assertThat(slope(readings.subList(STEPS / INTERVAL, readings.size()), ALLOCATED_COLUMN))
                .isGreaterThan(LEAK_BYTES_PER_STEP - MAX_SLOPE);
    }

    /** The least-squares slope of a column, in bytes per step. */
    private static double slope(List<double[]> readings, int column) {
        double meanStep = readings.stream().mapToDouble(r -> r[0]).average().orElseThrow();
        double meanBytes =
                readings.stream().mapToDouble(r -> r[column]).average().orElseThrow();
        double covariance = 0;
        double variance = 0;
        for (double[] reading : readings) {
            covariance += (reading[0] - meanStep) * (reading[column] - meanBytes);
            variance += (reading[0] - meanStep) * (reading[0] - meanStep);
        }
        return covariance / variance;
    }

    private static List<String> run(Path dir) throws Exception {
        Path out = dir.resolve("out.txt");
        Path err = dir.resolve("err.txt");
        List<String> command = new ArrayList<>(
                List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString()));
        for (String packageName : List.of("jdk.internal.misc", "java.nio", "sun.nio.ch")) {
            command.addAll(List.of("--add-opens", "java.base/" + packageName + "=ALL-UNNAMED"));
        }
        command.addAll(List.of("-Xms128m", "-Xmx128m", "-Xmn64m", "-XX:+AlwaysPreTouch", "-XX:+UseSerialGC"));
        // disable C2, whose memory use fluctuates for thousands of steps
        command.add("-XX:TieredStopAtLevel=1");
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), LongRun.class.getName()));
        for (int argument : new int[] {WARM_UP, STEPS, LEAKING_STEPS, INTERVAL, LEAK_BYTES_PER_STEP}) {
            command.add(Integer.toString(argument));
        }
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
        // use a worker's allocator settings
        builder.environment()
                .putAll(Map.of(
                        "MALLOC_ARENA_MAX", "1",
                        "MALLOC_MMAP_MAX_", "0",
                        "MALLOC_TRIM_THRESHOLD_", "34359738368",
                        "MALLOC_TOP_PAD_", "268435456",
                        "GLIBC_TUNABLES", "glibc.malloc.mxfast=0:glibc.malloc.tcache_count=0"));
        Process process = builder.start();
        try {
            assertThat(process.waitFor())
                    .as("%s", Files.readString(err, StandardCharsets.UTF_8))
                    .isZero();
        } finally {
            process.destroyForcibly();
        }
        return Files.readAllLines(out, StandardCharsets.UTF_8).stream()
                .filter(line -> line.matches("\\d+ \\d+ \\d+"))
                .toList();
    }
}
