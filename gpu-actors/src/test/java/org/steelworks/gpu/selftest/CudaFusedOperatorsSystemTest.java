package org.steelworks.gpu.selftest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.StandIn;
import org.steelworks.gpu.kernel.HostCopy;
import org.steelworks.gpu.kernel.KernelException;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.kernel.source.KernelSource;
import org.steelworks.gpu.tensor.DeviceTensor;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.tensor.TensorScope;

/** Runs the source of each fused kernel on a GPU, and compares it with libtorch's operators and autograd in fp64. */
@Tag("cuda")
class CudaFusedOperatorsSystemTest {
    /**
     * An fp32 operation errs by 6e-8. The largest factor on that is the exponential's argument, of up to 88, and a sum adds
     * the errors of a few levels.
     */
    private static final double FP32_TOLERANCE = 1e-5;
    /** Rounding a result to bf16 changes it by at most 2^-8 of itself. */
    private static final double BF16_TOLERANCE = 0x1p-8 + FP32_TOLERANCE;

    private static final Set<String> IN_THE_MATMUL_TYPE = Set.of("converted", "y", "dh_copy", "z", "dgate_up", "dx");

    @AfterEach
    void restoreTheStandIn() {
        StandIn.restore();
    }

    /** If this fails after an intended change of the kernels' bits, stored runs need the old kernels too. */
    @ParameterizedTest
    @ValueSource(longs = {0, 1, 2, 5, 8})
    void everyKernelGivesItsKnownAnswerInEveryOrderOfThreads(long order) {
        StandIn.setThreadOrder(order);
        String expected = KernelLibrary.read("fused/known_answers.txt").replaceAll("#.*\n", "");

        StandIn.checkCounts(
                () -> OnDevice.gpu(TrainSpec.Kernels.FUSED)
                        .run(gpu -> assertThat(String.join("\n", KnownAnswers.lines(gpu)) + "\n")
                                .isEqualTo(expected)),
                counts -> assertThat(KernelLibrary.fusedSource().kernels())
                        .hasSize(10)
                        .allSatisfy(kernel -> assertThat(counts.get("launches of steel::" + kernel))
                                .as(kernel)
                                .isPositive()));
    }

    /** The first two shapes are those of the known answers. Others end within a quad, a warp's columns or a block. */
    @ParameterizedTest
    @CsvSource({
        "7, 3, 1096",
        "7, 3, 1094",
        "1, 1, 4",
        "1, 1, 3",
        "2, 1, 6",
        "5, 2, 127",
        "3, 5, 128",
        "1, 9, 130",
        "4, 1, 511",
        "33, 1, 513",
        "2, 2, 50257"
    })
    void everyKernelAgreesWithAutogradInDoublePrecision(long rows, long heads, long columns) {
        long[] shape = {rows, heads, columns};
        float[] numbers = KnownAnswers.numbers(shape);
        // The first row of h is zero, and so is that of the branch.
        int tensorLength = numbers.length / KnownAnswers.INPUTS;
        if (rows == 5) {
            Arrays.fill(numbers, 0, (int) columns, 0);
            Arrays.fill(numbers, 3 * tensorLength, 3 * tensorLength + (int) columns, 0);
        }
        OnDevice.gpu(TrainSpec.Kernels.FUSED).run(gpu -> {
            try (KernelLibrary cpu = KernelLibrary.open(Placement.HOST, source(Map.of(), "reference.ts"))) {
                for (boolean bf16 : List.of(false, true)) {
                    List<float[]> actual = KnownAnswers.compute(gpu, numbers, shape, bf16);
                    List<float[]> expected = KnownAnswers.compute(cpu, numbers, shape, bf16);
                    for (int i = 0; i < KnownAnswers.RESULTS.size(); i++) {
                        String name = KnownAnswers.RESULTS.get(i);
                        boolean rounded = bf16 && IN_THE_MATMUL_TYPE.contains(name.split("\\.", -1)[1]);
                        assertRowsClose(
                                name + (bf16 ? " in bf16" : ""),
                                actual.get(i),
                                expected.get(i),
                                (int) columns,
                                rounded ? BF16_TOLERANCE : FP32_TOLERANCE);
                    }
                }
            }
        });
    }

    /** Errors are measured against the largest value among {@code columns} neighbours, because differences cancel. */
    private static void assertRowsClose(String name, float[] actual, float[] expected, int columns, double tolerance) {
        assertThat(actual).as(name).hasSameSizeAs(expected);
        for (int first = 0; first < expected.length; first += columns) {
            double largest = 0;
            double error = 0;
            for (int i = first; i < Math.min(expected.length, first + columns); i++) {
                largest = Math.max(largest, Math.abs(expected[i]));
                error = Math.max(error, Math.abs((double) actual[i] - expected[i]));
            }
            assertThat(error).as("%s from element %d", name, first).isLessThanOrEqualTo(tolerance * largest);
        }
    }

    /**
     * Only the ends of each tensor take memory. The rows of the second shape are not aligned, and the third has over 2^32
     * threads.
     */
    @ParameterizedTest
    @CsvSource({"4194368, 520", "4194368, 518", "134217792, 24"})
    @Tag("stand-in")
    void theLastRowsOfTensorsWithOverTwoBillionElementsHaveTheBitsOfSmallOnes(long rows, long columns) {
        assertThat(rows * columns).isGreaterThan(1L << 31);
        OnDevice.run(cpu -> {
            try (KernelLibrary gpu = KernelLibrary.openFused(
                    source(KernelLibrary.fusedKernelSource().kernels(), "large.ts"), KernelLibrary.fusedSource())) {
                List<float[]> small = lastRows(gpu, 64, columns);
                StandIn.setEndBlocks(128);
                List<float[]> large = lastRows(gpu, rows, columns);

                assertThat(large).hasSize(10).containsExactlyElementsOf(small);
                assertThat(small)
                        .allSatisfy(values ->
                                assertThat(values[values.length - 1]).isFinite().isNotZero());
            }
        });
    }

    private static List<float[]> lastRows(KernelLibrary gpu, long rows, long columns) {
        try (TensorScope scope = new TensorScope()) {
            // A tensor that is allocated while the stand-in only counts is not filled with NaN.
            StandIn.setComputes(false);
            List<DeviceTensor> tensors = new ArrayList<>();
            try {
                tensors.addAll(gpu.kernel("allocate")
                        .callAll(scope, scope.own(gpu.memory().integers(rows, columns)), gpu.deviceTemplate()));
            } finally {
                StandIn.setComputes(true);
            }
            tensors.add(scope.own(gpu.memory().floats(KnownAnswers.numbers(new long[] {64, 1, columns}))));
            return gpu.kernel("last_results").callAll(scope, tensors.toArray(DeviceTensor[]::new)).stream()
                    .map(result -> HostCopy.floats(gpu, result))
                    .toList();
        }
    }

    @ParameterizedTest
    @ValueSource(floats = {Float.NaN, Float.POSITIVE_INFINITY})
    void aValueThatIsNotFiniteReachesTheResults(float value) {
        long[] shape = {1, 1, 600};
        float[] numbers = KnownAnswers.numbers(shape);
        numbers[3 * 600 + 599] = value;
        OnDevice.gpu(TrainSpec.Kernels.FUSED).run(gpu -> {
            List<float[]> results = KnownAnswers.compute(gpu, numbers, shape, true);
            for (String name : List.of(
                    "add.sum",
                    "norm_forward.y.rms",
                    "norm_backward.dh.unit",
                    "rope.y",
                    "swiglu.z",
                    "softmax_sums.log_sum",
                    "softmax_gradient.dx")) {
                float[] result = results.get(KnownAnswers.RESULTS.indexOf(name));
                assertThat(Float.isFinite(result[result.length - 1])).as(name).isFalse();
            }
        });
    }

    @Test
    void anArgumentThatNoKernelCanReadFailsTheCallAndNotTheProcess() {
        OnDevice.gpu(TrainSpec.Kernels.FUSED).run(gpu -> {
            try (DeviceTensor onTheGpu = gpu.memory().zeros(4);
                    DeviceTensor onTheHost = gpu.memory().floats(1, 2, 3, 4)) {
                assertThatThrownBy(() -> gpu.kernel("added").run(onTheGpu, onTheHost))
                        .isInstanceOf(KernelException.class)
                        .hasMessageContaining("the argument b of the kernel add must be on the GPU");
                gpu.kernel("added").run(onTheGpu, onTheGpu);
            }
        });
    }

    private static KernelSource source(Map<String, String> kernels, String file) {
        return KernelSource.of(Map.of(
                "kernels.ts",
                String.join("", kernels.values()),
                file,
                KernelLibrary.read("fused-checks/" + file),
                "memory.ts",
                kernels.isEmpty() ? KernelLibrary.read("kernels/memory.ts") : ""));
    }
}
