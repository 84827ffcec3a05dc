package org.steelworks.gpu.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;

import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.steelworks.core.id.RunId;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.ParameterPiece;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.BlockModels;
import org.steelworks.gpu.fixture.BoundModel;
import org.steelworks.gpu.fixture.CpuLogits;
import org.steelworks.gpu.fixture.EditedKernels;
import org.steelworks.gpu.fixture.Examples;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.PlainModel;
import org.steelworks.gpu.fixture.Tape;
import org.steelworks.gpu.fixture.WholeResults;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.selftest.RealMicroBatch;
import org.steelworks.gpu.selftest.SelfTest;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.tensor.Placement;
import org.steelworks.gpu.vector.PackedWeights;

/**
 * Computes the logits and each parameter's gradient of {@link RandomShape}s in every way that the product has: in fp32
 * and in both branches of bf16, in separate, packed and shared rows, with an adapter and with its merged weights, and
 * with libtorch and the CPU decoder. All of them must agree with {@link PlainModel}.
 *
 * <p>No fixed tolerance fits all shapes, because the terms of a small gradient may cancel. The plain model therefore
 * predicts each tensor's error, by repeating its passes with random errors of a dtype's size. The prediction does not
 * depend on the CPU. {@code -Dsteel.seed=N -Dsteel.shapes=1} repeats a failure.
 */
class RandomShapesTest {
    private static final String LOGITS = "logits";
    private static final int NOISY_PASSES = 6;

    /**
     * The allowed multiple of the predicted error. Over 480 shapes, the median in bf16 was 0.7 and the maximum 4.5, for a
     * tensor of one element. The prediction is typically 1.5 % of a gradient, and a misread operand errs by 100 %.
     */
    private static final double MARGIN = 16;

    /** The unit roundoff of bf16. */
    private static final double BF16_ROUNDOFF = 0x1p-8;

    /**
     * 512 times the unit roundoff of fp32. The plain model rounds only products, but in fp32 the norms round too, and the
     * gradient of a norm of one element cancels to a thousandth.
     */
    private static final double FP32_ROUNDOFF = 0x1p-15;

    @Test
    void shouldAgreeOnFixedSeeds() {
        checkSeeds(0, 10);
    }

    @Test
    @Tag("long")
    void shouldAgreeOnManySeeds() {
        checkSeeds(Long.getLong("steel.seed", 100), Integer.getInteger("steel.shapes", 300));
    }

    /**
     * libtorch's bf16 matmul misreads an operand of one column on some CPUs, if the product is large enough. The head of
     * three rows may be split into two blocks, of which the last has one row.
     */
    @Test
    void shouldAgreeOnSingleColumns() {
        Map<String, RandomShape.Case> cases = new LinkedHashMap<>();
        cases.put("rank 1", narrowCase(65, 1, 3));
        cases.put("an MLP of width 1", narrowCase(1, 0, 3));
        cases.put("an adapter on an MLP of width 1", narrowCase(1, 4, 3));
        cases.put("a block of one row", narrowCase(9, 0, 2));
        cases.put("an adapter below a block of one row", narrowCase(9, 4, 2));
        check(cases);
    }

    /** @param rank 0 for no adapter */
    private static RandomShape.Case narrowCase(int innerSize, int rank, int blockRows) {
        ModelSpec base = ModelSpec.builder()
                .vocabSize(3)
                .hiddenSize(64)
                .layers(1)
                .maxPositions(256)
                .heads(2, 1)
                .headSize(4)
                .feedForward(FeedForwardSpec.swiGlu(innerSize))
                .build();
        return new RandomShape.Case(
                ParameterTable.of(rank == 0 ? base : base.withLora(LoraSpec.allLinear(base, rank, 1)), 64L * blockRows),
                List.of(Examples.of(new int[1], new Random(1).ints(100, 0, 3).toArray())));
    }

    private static void checkSeeds(long first, int count) {
        Map<String, RandomShape.Case> cases = new LinkedHashMap<>();
        LongStream.range(first, first + count).forEach(seed -> cases.put("seed " + seed, RandomShape.of(seed)));
        check(cases);
    }

    /** A CPU with bf16 instructions uses them for most shapes. The edited kernels always take the other branch. */
    private static void check(Map<String, RandomShape.Case> cases) {
        OnDevice.run(library -> {
            try (KernelLibrary upcasting = new EditedKernels()
                    .body("needs_upcast", "return x.element_size() == 2")
                    .open(Placement.HOST)) {
                assertSoftly(softly ->
                        cases.forEach((name, shape) -> softly.assertThatCode(() -> check(shape, library, upcasting))
                                .as("%s: %s", name, shape)
                                .doesNotThrowAnyException()));
            }
        });
    }

    private static void check(RandomShape.Case shape, KernelLibrary library, KernelLibrary upcasting)
            throws IOException {
        FlatVectors base = BlockModels.weights(shape.table().base());
        FlatVectors trained = BlockModels.weights(shape.table());
        int[] first = shape.examples().get(0);
        Map<String, double[]> exact = results(new PlainModel(base, trained), shape.examples());
        Expected fp32 = Expected.of(exact, shape, base, trained, FP32_ROUNDOFF);
        Expected bf16 = Expected.of(exact, shape, base, trained, BF16_ROUNDOFF);

        checkLibtorch("fp32", BoundModel.of(library, base, trained, TrainSpec.Precision.FP32), shape, fp32);
        checkLibtorch("bf16", BoundModel.of(library, base, trained, TrainSpec.Precision.BF16_MIXED), shape, bf16);
        checkLibtorch("upcast", BoundModel.of(upcasting, base, trained, TrainSpec.Precision.BF16_MIXED), shape, bf16);
        checkSelfTest(library, shape);
        fp32.check("CPU decoder", LOGITS, CpuLogits.of(base, trained, first));
        if (shape.table().spec().hasLora()) {
            FlatVectors merged = merged(trained);
            fp32.check("merged weights", LOGITS, CpuLogits.of(merged, merged, first));
        }
    }

    /** The products of these shapes are right, so an alarm of a run's self-test would be false. */
    private static void checkSelfTest(KernelLibrary library, RandomShape.Case shape) {
        int length = shape.examples().get(0).length;
        RunSetup setup = new RunSetup(
                new RunId("shape"),
                shape.table().spec(),
                MuonSetups.train(null, TrainSpec.Precision.BF16_MIXED, TrainSpec.Device.CPU),
                length,
                "",
                "",
                1,
                0,
                length % 2 == 0 ? null : new ObjectiveSpec(length + 1, new ObjectiveSpec.Sft()));
        assertThat(SelfTest.reasonToUpcast(library, RealMicroBatch.of(setup))).isEmpty();
    }

    /** Closes the model. */
    private static void checkLibtorch(String label, BoundModel model, RandomShape.Case shape, Expected expected) {
        try (model) {
            int[] rows = Examples.padded(shape.examples());
            int count = shape.examples().size();
            int[] packed = Examples.concat(shape.examples().toArray(int[][]::new));
            expected.check(
                    label,
                    LOGITS,
                    model.logits(MicroBatch.ofRows(shape.examples().get(0), 1)));
            expected.check(label + " rows", model.gradients(0, MicroBatch.ofRows(rows, count)));
            expected.check(label + " packed", model.gradients(1, MicroBatch.ofRows(packed, 1)));
            expected.check(label + " shared", model.gradients(0, MicroBatch.ofExamples(rows, count)));
        }
    }

    private static FlatVectors merged(FlatVectors trained) throws IOException {
        LoraAdapter adapter = LoraAdapter.read(trained.table(), PackedWeights.Source.of(trained)::read);
        FlatVectors merged = BlockModels.weights(trained.table().base());
        for (ParameterPiece piece : merged.table().pieces()) {
            adapter.mergeInto(
                    piece.parameter(), piece.first(), merged.bytes(piece).asFloatBuffer());
        }
        return merged;
    }

    /** The gradients of all examples, and the logits of the first. */
    private static Map<String, double[]> results(PlainModel plain, List<int[]> examples) {
        plain.backward(examples.stream()
                .map(plain::logProb)
                .reduce(Tape.Value::plus)
                .orElseThrow()
                .times(-1));
        Map<String, double[]> results = new HashMap<>(plain.gradients());
        results.put(LOGITS, WholeResults.flat(plain.logits(examples.get(0))));
        return results;
    }

    /** @param errors the predicted Euclidean distance of each tensor from the exact one */
    private record Expected(Map<String, double[]> exact, Map<String, Double> errors) {
        static Expected of(
                Map<String, double[]> exact,
                RandomShape.Case shape,
                FlatVectors base,
                FlatVectors trained,
                double roundoff) {
            Map<String, Double> errors = new HashMap<>();
            for (int pass = 0; pass < NOISY_PASSES; pass++) {
                results(new PlainModel(base, trained, roundoff, pass), shape.examples())
                        .forEach((name, values) -> errors.merge(
                                name, distance(values, exact.get(name)) / Math.sqrt(NOISY_PASSES), Math::hypot));
            }
            // A few passes may by chance predict less than one rounding of the result.
            exact.forEach((name, values) ->
                    errors.merge(name, roundoff * distance(values, new double[values.length]), Math::max));
            return new Expected(exact, errors);
        }

        void check(String label, Map<String, double[]> gradients) {
            gradients.forEach((name, values) -> check(label, name, values));
        }

        void check(String label, String name, double[] actual) {
            assertThat(actual).hasSameSizeAs(exact.get(name));
            assertThat(distance(actual, exact.get(name)))
                    .as("%s: %s", label, name)
                    .isLessThanOrEqualTo(MARGIN * errors.get(name));
        }

        private static double distance(double[] a, double[] b) {
            double sum = 0;
            for (int i = 0; i < a.length; i++) {
                sum += (a[i] - b[i]) * (a[i] - b[i]);
            }
            return Math.sqrt(sum);
        }
    }
}
