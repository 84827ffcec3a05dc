package org.steelworks.gpu.selftest;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.core.digest.DigestStream;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.kernel.HostCopy;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.tensor.TensorScope;

/**
 * Checks that the fused kernels give exactly the bits that follow from their source. The resource
 * {@code fused/known_answers.txt} has the digest of each result. Device thread only.
 */
public final class KnownAnswers {
    /** The results of {@code known_answers.ts}, each named after its kernel. */
    static final List<String> RESULTS = Stream.of(
                    List.of("add.sum", "add.converted"),
                    normResults("rms"),
                    normResults("unit"),
                    List.of("rope.y", "swiglu.z", "swiglu_backward.dgate_up", "swiglu_backward.z"),
                    List.of("softmax_sums.peak", "softmax_sums.log_sum", "softmax_sums.entropy", "softmax_gradient.dx"))
            .flatMap(List::stream)
            .toList();

    static final double EPS = 1e-6;
    /** The number of input tensors. */
    static final int INPUTS = 5;

    /**
     * Both shapes need several blocks of threads, and several rounds of each loop with a partial last one. The second
     * takes the code for rows that are not aligned.
     */
    private static final List<long[]> SHAPES = List.of(new long[] {7, 3, 1096}, new long[] {7, 3, 1094});

    private KnownAnswers() {}

    private static List<String> normResults(String kind) {
        return Stream.of(
                        "norm_forward.h",
                        "norm_forward.y",
                        "norm_forward.rstd",
                        "norm_output.y",
                        "norm_backward.dh",
                        "norm_backward.dh_copy",
                        "norm_weight_sums.sums")
                .map(name -> name + "." + kind)
                .toList();
    }

    /** Names the first result whose bits differ from the known ones, or returns empty. */
    public static Optional<String> failure(KernelLibrary fused) {
        Set<String> known = known();
        return lines(fused).stream()
                .filter(line -> !known.contains(line))
                .findFirst()
                .map(line -> "the kernel " + line.substring(0, line.indexOf('.')) + " does not give its known answer ("
                        + line + ")");
    }

    /** Computes the lines of the resource: each result's name, and a digest over both shapes and precisions. */
    static List<String> lines(KernelLibrary fused) {
        List<DigestStream> digests =
                Stream.generate(DigestStream::new).limit(RESULTS.size()).toList();
        for (long[] shape : SHAPES) {
            for (boolean bf16 : List.of(false, true)) {
                List<float[]> results = compute(fused, numbers(shape), shape, bf16);
                for (int i = 0; i < RESULTS.size(); i++) {
                    digests.get(i).put(bytes(results.get(i)));
                }
            }
        }
        return IntStream.range(0, RESULTS.size())
                .mapToObj(i -> RESULTS.get(i) + " " + digests.get(i).digest().hex())
                .toList();
    }

    /** Numbers of both signs, whose magnitudes reach from those of gradients to those where the exponential ends. */
    static float[] numbers(long[] shape) {
        Random random = new Random(1);
        float[] numbers = new float[Math.toIntExact(INPUTS * shape[0] * shape[1] * shape[2])];
        for (int i = 0; i < numbers.length; i++) {
            int largestExponent = i / shape[2] % 3 == 2 ? 8 : 3;
            numbers[i] = Math.scalb(random.nextFloat() - 0.5f, largestExponent - random.nextInt(12));
        }
        return numbers;
    }

    /** Runs every kernel on tensors of one shape: rows, heads and columns. */
    static List<float[]> compute(KernelLibrary fused, float[] numbers, long[] shape, boolean bf16) {
        try (TensorScope scope = new TensorScope()) {
            return fused
                    .kernel("known_answers")
                    .callAll(
                            scope,
                            scope.own(fused.toDevice(bytes(numbers), DType.F32, INPUTS, shape[0], shape[1], shape[2])),
                            scope.own(fused.memory().doubles(EPS)),
                            scope.own(fused.memory().integers(bf16 ? 1 : 0)))
                    .stream()
                    .map(result -> HostCopy.floats(fused, result))
                    .toList();
        }
    }

    private static ByteBuffer bytes(float[] values) {
        ByteBuffer bytes = AlignedBuffers.allocate(DType.F32, values.length);
        bytes.asFloatBuffer().put(values);
        return bytes;
    }

    private static Set<String> known() {
        return KernelLibrary.read("fused/known_answers.txt").lines().collect(Collectors.toSet());
    }
}
