package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.optim.Optimizer;
import org.steelworks.gpu.optim.UpdatePlan;
import org.steelworks.gpu.reduce.GradientMean;
import org.steelworks.gpu.tensor.FlatVectors;

/** Tests that training steps are bitwise reproducible across processes. */
class RepeatabilityTest {
    /** The entry point of the child process. Prints a digest of the results of two training steps. */
    public static void main(String[] arguments) {
        System.out.println("digest " + OnDevice.compute(RepeatabilityTest::digest));
    }

    private static String digest(KernelLibrary library) {
        ParameterTable table = TinyModels.table("raw_raw");
        BucketPlan buckets = BucketPlan.of(table);
        TrainSpec.Optimizer optimizer = new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.05, List.of("*.bias"), 1);
        UpdatePlan decay = UpdatePlan.of(table, buckets, optimizer);
        FlatVectors weights = TinyModels.weights("raw_raw");
        FlatVectors gradient = FlatVectors.zeros(table);
        FlatVectors expAvg = FlatVectors.zeros(table);
        FlatVectors expAvgSq = FlatVectors.zeros(table);

        GradientMean mean = new GradientMean(1);
        try (Optimizer adamW = new Optimizer(library, library, optimizer, TrainSpec.Precision.FP32, Arithmetic.NEWEST);
                SteelDecoder decoder = new SteelDecoder(library, table, TrainSpec.Precision.FP32)) {
            MessageDigest sha = MessageDigest.getInstance("SHA-256");
            for (int step = 0; step < 2; step++) {
                decoder.forwardBackward(
                        TinyModels.batch("raw_raw"),
                        weights,
                        CausalLmLoss.plain(500),
                        gradient,
                        1,
                        SectionListener.NONE,
                        () -> false);
                for (Bucket bucket : buckets.buckets()) {
                    sha.update(gradient.bytes(bucket));
                    sha.update(Double.toHexString(mean.meanInto(
                                    gradient.bytes(bucket), gradient.bytes(bucket), GradientMean.NO_ADDEND, 0))
                            .getBytes(StandardCharsets.UTF_8));
                    adamW.update(
                            new int[] {bucket.ordinal()},
                            index -> new Optimizer.BucketState(
                                    weights.bytes(bucket),
                                    gradient.bytes(bucket),
                                    expAvg.bytes(bucket),
                                    expAvgSq.bytes(bucket),
                                    null),
                            new Optimizer.Step(1e-3, 0.37f, step),
                            decay);
                    sha.update(weights.bytes(bucket));
                    sha.update(expAvgSq.bytes(bucket));
                }
            }
            return HexFormat.of().formatHex(sha.digest());
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }

    @Test
    void trainingIsBitwiseIdenticalAcrossProcesses() throws IOException, InterruptedException {
        String expected = OnDevice.compute(RepeatabilityTest::digest);
        assertThat(runInChildProcess("-Xmx300m")).isEqualTo("digest " + expected);
        assertThat(runInChildProcess("-XX:+UseSerialGC")).isEqualTo("digest " + expected);
    }

    private static String runInChildProcess(String option) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(
                        Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                        option,
                        "--add-opens",
                        "java.base/jdk.internal.misc=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        RepeatabilityTest.class.getName())
                .redirectErrorStream(true)
                .start();
        List<String> lines;
        try (var reader = process.inputReader(StandardCharsets.UTF_8)) {
            lines = reader.lines().toList();
        }
        assertThat(process.waitFor(60, TimeUnit.SECONDS)).isTrue();
        assertThat(process.exitValue()).as(() -> String.join("\n", lines)).isZero();
        return lines.get(lines.size() - 1);
    }
}
