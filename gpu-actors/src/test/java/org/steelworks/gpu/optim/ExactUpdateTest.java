package org.steelworks.gpu.optim;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.InstalledJdks;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.kernel.DeviceSettings;
import org.steelworks.gpu.kernel.DeviceThread;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.DeviceTensor;

/** Tests that everything which the host computes for a GPU run has the same bits on every CPU. */
class ExactUpdateTest {

    /**
     * The digest of the scalar form. Java specifies each of its operations exactly, so it holds on every machine. A
     * change of this value breaks every stored run.
     */
    private static final String EXPECTED_DIGEST = "86fc676db9f6eef1f2b0bb4dee5c8ba2";

    /** Three parts for the threads, and a last block that is not full. */
    private static final int N = 70_001;

    private static final int STEPS = 12;
    private static final List<UpdatePlan.Range> RANGES =
            List.of(new UpdatePlan.Range(0, 333, 0), new UpdatePlan.Range(333, N - 333, 0.1, 0.5, null));
    private static final TrainSpec.Optimizer ADAMW = new TrainSpec.Optimizer(1e-3, 0.9, 0.95, 1e-8, 0.1, List.of(), 1);
    private static final Path THIS_JDK = Path.of(System.getProperty("java.home"));

    /** Prints the lanes of the selected form, and the digests for one to three threads. */
    public static void main(String[] arguments) {
        int lanes = AdamWChoice.awaitBest();
        Set<String> digests = new HashSet<>();
        for (int threads = 1; threads <= 3; threads++) {
            try (DeviceThread device = DeviceThread.start(new DeviceSettings(threads, 1))) {
                digests.add(device.call("digest", () -> {
                    try (KernelLibrary library = KernelLibrary.open()) {
                        return digest(library);
                    }
                }));
            }
        }
        System.out.println("[" + lanes + "] " + digests);
    }

    private static String digest(KernelLibrary library) {
        DigestStream digest = new DigestStream();
        for (DType gradientType : List.of(DType.F32, DType.BF16)) {
            for (boolean hasCopy : List.of(false, true)) {
                SplittableRandom random = new SplittableRandom(1);
                Optimizer.BucketState state = state(random, gradientType, hasCopy);
                try (HostUpdate update = new ExactUpdate(library, ADAMW)) {
                    for (int step = 0; step < STEPS; step++) {
                        fillWithAnyMagnitude(state.gradient(), gradientType, random);
                        for (UpdatePlan.Range range : RANGES) {
                            update.adamW(state, range, new Optimizer.Step(1e-3 * step, 1f / (1 + step % 3), step));
                        }
                    }
                }
                put(digest, state);
                applyMuon(library, state, hasCopy);
                put(digest, state);
            }
            digest.put(sumOnHost(library, gradientType));
        }
        return digest.digest().hex();
    }

    /** Muon's iteration belongs to the device, so the direction stands in for its result. */
    private static void applyMuon(KernelLibrary library, Optimizer.BucketState state, boolean nesterov) {
        MuonSpec spec = new MuonSpec(0.95, nesterov, 5, MuonSpec.RateAdjustment.ORIGINAL);
        TrainSpec train = MuonSetups.train(spec, TrainSpec.Precision.FP32, TrainSpec.Device.CPU);
        try (HostUpdate update = new ExactUpdate(library, train.optimizer());
                DeviceTensor direction =
                        update.muonDirection(state, RANGES.get(1), new Optimizer.Step(1e-3, 0.3f, 0))) {
            update.muonWeights(state, RANGES.get(1), direction, 0, 0.999, 0.02);
        }
    }

    /** libtorch adds a leaf to a sum in host memory, and rounds loaded weights. Both have to be plain IEEE 754. */
    private static ByteBuffer sumOnHost(KernelLibrary library, DType dtype) {
        SplittableRandom random = new SplittableRandom(2);
        ByteBuffer sum = AlignedBuffers.allocate(dtype, N);
        ByteBuffer addend = AlignedBuffers.allocate(dtype, N);
        ByteBuffer fp32 = AlignedBuffers.allocate(DType.F32, N);
        fillWithAnyMagnitude(sum, dtype, random);
        fillWithAnyMagnitude(dtype == DType.F32 ? addend : fp32, DType.F32, random);
        if (dtype == DType.BF16) {
            new WeightDowncast(library).toBf16(addend, fp32);
        }
        try (DeviceTensor to = library.view(sum, dtype, N);
                DeviceTensor from = library.view(addend, dtype, N)) {
            library.kernel("add_into").run(to, from);
        }
        return sum;
    }

    private static void put(DigestStream digest, Optimizer.BucketState state) {
        Stream.of(state.weight(), state.firstMoment(), state.secondMoment(), state.bf16Weight())
                .filter(Objects::nonNull)
                .forEach(buffer -> digest.put(buffer.duplicate()));
    }

    private static Optimizer.BucketState state(SplittableRandom random, DType gradientType, boolean hasCopy) {
        ByteBuffer weight = AlignedBuffers.allocate(DType.F32, N);
        for (int i = 0; i < N; i++) {
            weight.putFloat(i * Float.BYTES, random.nextInt() * 0x1p-31f);
        }
        return new Optimizer.BucketState(
                weight,
                AlignedBuffers.allocate(gradientType, N),
                AlignedBuffers.allocate(DType.F32, N),
                AlignedBuffers.allocate(DType.F32, N),
                hasCopy ? AlignedBuffers.allocate(DType.BF16, N) : null);
    }

    /** An element keeps its magnitude. The magnitudes reach from subnormal to those whose square overflows. */
    private static void fillWithAnyMagnitude(ByteBuffer values, DType dtype, SplittableRandom random) {
        for (int i = 0; i < N; i++) {
            int exponent = i % 2 == 0 ? -31 - i % 23 : i / 2 % 230 - 185;
            set(values, dtype, i, (float) Math.scalb((double) random.nextInt(), exponent));
        }
    }

    private static void set(ByteBuffer values, DType dtype, int index, float value) {
        if (dtype == DType.BF16) {
            values.putShort(index * Short.BYTES, Bfloat16.of(value));
        } else {
            values.putFloat(index * Float.BYTES, value);
        }
    }

    /** @param capability the instruction set of libtorch, or empty for the best one */
    private static String runInChildProcess(Path jdk, String flag, String capability) throws Exception {
        ProcessBuilder builder = new ProcessBuilder(
                        jdk.resolve("bin/java").toString(),
                        flag,
                        "-XX:+UseSerialGC",
                        "--add-opens=java.base/jdk.internal.misc=ALL-UNNAMED",
                        "--add-opens=java.base/jdk.internal.module=ALL-UNNAMED",
                        "-cp",
                        System.getProperty("java.class.path"),
                        ExactUpdateTest.class.getName())
                .redirectErrorStream(true);
        if (!capability.isEmpty()) {
            builder.environment().put("ATEN_CPU_CAPABILITY", capability);
        }
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output.strip();
    }

    @Test
    void theScalarFormAndTheWidestVectorsGiveTheStoredDigest() throws Exception {
        assertThat(OnDevice.compute(ExactUpdateTest::digest)).isEqualTo(EXPECTED_DIGEST);
        assertThat(runInChildProcess(THIS_JDK, "-XX:TieredStopAtLevel=4", "default"))
                .containsPattern("\\[(4|8|16)] \\[" + EXPECTED_DIGEST + "]$");
    }

    @Test
    @Tag("long")
    void shouldGiveTheStoredDigestForEveryVectorWidthAndJdk() throws Exception {
        String digest = " [" + EXPECTED_DIGEST + "]";
        for (Path jdk : InstalledJdks.all()) {
            assertThat(runInChildProcess(jdk, "-XX:TieredStopAtLevel=1", "")).endsWith("[1]" + digest);
            assertThat(runInChildProcess(jdk, "-XX:MaxVectorSize=16", "default"))
                    .endsWith("[4]" + digest);
            if (System.getProperty("os.arch").equals("amd64")) {

                assertThat(runInChildProcess(jdk, "-XX:UseAVX=2", "avx2")).endsWith("[8]" + digest);
            }
            assertThat(runInChildProcess(jdk, "-XX:+TieredCompilation", ""))
                    .endsWith(digest)
                    .doesNotContain("[1] [");
        }
    }

    /** {@link LibtorchUpdate} calls the kernel of {@code torch.optim.AdamW(fused=True)}. */
    @ParameterizedTest
    @EnumSource(
            value = DType.class,
            names = {"F32", "BF16"})
    void shouldFollowPyTorchsAdamW(DType gradientType) {
        int steps = 100;
        OnDevice.run(library -> {
            Optimizer.BucketState expected = train(new LibtorchUpdate(library, ADAMW), gradientType, steps);
            Optimizer.BucketState actual = train(new ExactUpdate(library, ADAMW), gradientType, steps);

            // A step rounds a weight near 1 twice, by up to 2^-24 each, and may do so differently in each update. Its
            // change of about 1e-3 adds no comparable error. These errors are independent, so they add up with the
            // root of the steps.
            float tolerance = (float) (4 * 0x1p-24 * Math.sqrt(steps));
            assertThat(floats(actual.weight())).containsExactly(floats(expected.weight()), within(tolerance));
            ByteBuffer rounded = AlignedBuffers.allocate(DType.BF16, N);
            new WeightDowncast(library).toBf16(rounded, actual.weight());
            assertThat(actual.bf16Weight()).isEqualTo(rounded);
        });
    }

    private static Optimizer.BucketState train(HostUpdate update, DType gradientType, int steps) {
        SplittableRandom random = new SplittableRandom(3);
        Optimizer.BucketState state = state(random, gradientType, true);
        try (update) {
            for (int step = 0; step < steps; step++) {
                for (int i = 0; i < N; i++) {
                    // The smallest of these gradients are below eps.
                    set(state.gradient(), gradientType, i, Math.scalb((float) random.nextInt(), -31 - i % 32));
                }
                for (UpdatePlan.Range range : RANGES) {
                    update.adamW(state, range, new Optimizer.Step(1e-3, 1f / (1 + step % 3), step));
                }
            }
        }
        return state;
    }

    private static float[] floats(ByteBuffer buffer) {
        float[] values = new float[N];
        buffer.asFloatBuffer().get(values);
        return values;
    }

    @Test
    void theMomentsOfAWeightWithoutGradientsDecayToZero() {
        Optimizer.BucketState state = state(new SplittableRandom(4), DType.F32, false);
        state.firstMoment().putFloat(0, -1e-3f);
        state.secondMoment().putFloat(0, 1e-6f);

        OnDevice.run(library -> {
            try (HostUpdate update = new ExactUpdate(library, ADAMW)) {
                for (int step = 0; step < 2000; step++) {
                    update.adamW(state, RANGES.get(0), new Optimizer.Step(1e-3, 1, step));
                }
            }
        });

        assertThat(state.firstMoment().getInt(0)).isZero();
        assertThat(state.secondMoment().getInt(0)).isZero();
    }
}
