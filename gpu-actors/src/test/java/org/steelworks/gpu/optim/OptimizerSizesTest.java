package org.steelworks.gpu.optim;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.ParameterGroup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.Bfloat16;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TestVectors;
import org.steelworks.gpu.fixture.WholeResults;
import org.steelworks.gpu.tensor.FlatVectors;

/** Compares the change of every weight with plain loops in fp64, for matrices that span up to three buckets. */
class OptimizerSizesTest {
    private static final int STEPS = 2;
    private static final double RATE = 0.05;
    private static final double DECAY = 0.1;

    /**
     * Relative to a parameter's largest change. An fp32 sum of two million squares errs by up to 1e-4, in an order that
     * depends on the CPU. A misplaced part errs by about 1, and a missing iteration by 0.1 or more.
     */
    private static final double TOLERANCE = 5e-3;

    /**
     * The first two have matrices of three buckets. In the others, one side of the MLP's matrices is 1.5 times the other
     * or just above, where Muon changes its formula for the first five iterations.
     */
    @ParameterizedTest
    @CsvSource({"4, 530003, 0", "4, 530003, 5", "16, 24, 7", "16, 25, 1", "16, 25, 4", "16, 25, 6"})
    void shouldUpdateEveryWeight(int width, int innerSize, int muonIterations) {
        ParameterTable table = ParameterTable.of(ModelSpec.builder()
                .vocabSize(20_001)
                .hiddenSize(width)
                .layers(1)
                .maxPositions(8)
                .heads(2, 1)
                .feedForward(FeedForwardSpec.swiGlu(innerSize))
                .build());
        MuonSpec muon = muonIterations == 0
                ? null
                : new MuonSpec(0.8, true, muonIterations, MuonSpec.RateAdjustment.MATCH_RMS_ADAMW);
        List<ParameterGroup> groups = List.of(new ParameterGroup(List.of("*up_proj*"), 3));
        TrainSpec.Optimizer optimizer =
                new TrainSpec.Optimizer(RATE, 0.9, 0.95, 1e-8, DECAY, List.of("*.bias"), 1, groups, muon);
        List<FlatVectors> gradients = IntStream.range(0, STEPS)
                .mapToObj(step -> noise(table, 1 + step))
                .toList();
        Map<String, double[]> initial = TestVectors.byName(noise(table, 0));
        Map<String, double[]> expected = new HashMap<>();
        for (Parameter parameter : table.parameters()) {
            List<double[]> steps = gradients.stream()
                    .map(gradient ->
                            TestVectors.doubles(gradient.bytes(parameter).asFloatBuffer()))
                    .toList();
            double[] start = initial.get(parameter.name());
            expected.put(parameter.name(), minus(plainUpdate(parameter, start, steps, muon), start));
        }

        for (Arithmetic arithmetic : List.of(Arithmetic.NEWEST, Arithmetic.V4)) {
            TestVectors.byName(train(table, optimizer, arithmetic, gradients))
                    .forEach((name, weights) -> WholeResults.assertClose(
                            arithmetic + ": " + name,
                            minus(weights, initial.get(name)),
                            expected.get(name),
                            TOLERANCE));
        }
    }

    /** The values are exact in bf16. */
    private static FlatVectors noise(ParameterTable table, long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        FlatVectors vectors = FlatVectors.zeros(table);
        for (ByteBuffer buffer : vectors.buffers()) {
            while (buffer.hasRemaining()) {
                buffer.putFloat((random.nextInt() >> 24) / 128f);
            }
        }
        return vectors;
    }

    /** Every second step has its gradient in bf16. */
    private static FlatVectors train(
            ParameterTable table, TrainSpec.Optimizer spec, Arithmetic arithmetic, List<FlatVectors> gradients) {
        BucketPlan buckets = BucketPlan.of(table, spec.name());
        UpdatePlan plan = UpdatePlan.of(table, buckets, spec);
        FlatVectors weights = noise(table, 0);
        FlatVectors first = FlatVectors.zeros(table);
        FlatVectors second = FlatVectors.zeros(table);
        FlatVectors copy = FlatVectors.zerosOfType(table, DType.BF16, BufferSource.PRIVATE);
        OnDevice.run(library -> {
            try (Optimizer optimizer =
                    new Optimizer(library, library, spec, TrainSpec.Precision.BF16_MIXED, arithmetic)) {
                for (int step = 0; step < STEPS; step++) {
                    FlatVectors gradient = step % 2 == 0 ? gradients.get(step) : inBf16(gradients.get(step));
                    List<Optimizer.BucketState> states = buckets.buckets().stream()
                            .map(b -> new Optimizer.BucketState(
                                    weights.bytes(b),
                                    gradient.bytes(b),
                                    first.bytes(b),
                                    second.bytes(b),
                                    copy.bytes(b)))
                            .toList();
                    for (int[] unit : buckets.units()
                            .split(IntStream.range(0, buckets.size()).toArray())) {
                        optimizer.update(unit, states::get, new Optimizer.Step(RATE, 1f / (1 + step), step), plan);
                    }
                }
            }
        });
        assertThat(copy.buffers()).as("the bf16 copy").isEqualTo(inBf16(weights).buffers());
        return weights;
    }

    private static FlatVectors inBf16(FlatVectors fp32) {
        FlatVectors bf16 = FlatVectors.zerosOfType(fp32.table(), DType.BF16, BufferSource.PRIVATE);
        for (int vector = 0; vector < fp32.buffers().size(); vector++) {
            Bfloat16.narrow(fp32.bytes(vector), bf16.bytes(vector));
        }
        return bf16;
    }

    private static double[] plainUpdate(Parameter parameter, double[] start, List<double[]> gradients, MuonSpec muon) {
        double rate = parameter.name().contains("up_proj") ? 3 * RATE : RATE;
        double decay = parameter.name().endsWith(".bias") ? 1 : 1 - rate * DECAY;
        boolean usesMuon = muon != null && parameter.name().endsWith("proj.weight");
        double[] weights = start.clone();
        double[] first = new double[start.length];
        double[] second = new double[start.length];
        for (int step = 1; step <= STEPS; step++) {
            double[] gradient = gradients.get(step - 1);
            double[] update = new double[start.length];
            double firstCorrection = 1 - Math.pow(0.9, step);
            double secondCorrection = 1 - Math.pow(0.95, step);
            for (int i = 0; i < update.length; i++) {
                double g = gradient[i] / step;
                first[i] = usesMuon ? 0.8 * first[i] + 0.2 * g : 0.9 * first[i] + 0.1 * g;
                second[i] = 0.95 * second[i] + 0.05 * g * g;
                update[i] = usesMuon
                        ? 0.8 * first[i] + 0.2 * g
                        : first[i] / firstCorrection / (Math.sqrt(second[i] / secondCorrection) + 1e-8);
            }
            if (usesMuon) {
                orthogonalize(update, (int) parameter.shape().extent(0), muon.nsSteps());
            }
            for (int i = 0; i < update.length; i++) {
                weights[i] = weights[i] * decay - rate * update[i];
            }
        }
        return weights;
    }

    /** The Newton-Schulz iteration of {@code torch.optim.Muon}, scaled to the size of AdamW's update. */
    private static void orthogonalize(double[] matrix, int rows, int iterations) {
        int columns = matrix.length / rows;
        int shortSide = Math.min(rows, columns);
        int longSide = Math.max(rows, columns);
        int shortStride = rows > columns ? 1 : columns;
        int longStride = rows > columns ? columns : 1;
        double norm = Math.sqrt(dot(matrix, matrix));
        double[][] x = new double[shortSide][longSide];
        for (int i = 0; i < shortSide; i++) {
            for (int j = 0; j < longSide; j++) {
                x[i][j] = matrix[i * shortStride + j * longStride] / norm;
            }
        }
        for (int iteration = 0; iteration < iterations; iteration++) {
            x = iterate(x);
        }
        for (int i = 0; i < shortSide; i++) {
            for (int j = 0; j < longSide; j++) {
                matrix[i * shortStride + j * longStride] = x[i][j] * 0.2 * Math.sqrt(longSide);
            }
        }
    }

    private static double[][] iterate(double[][] x) {
        double[][] gram = Stream.of(x)
                .map(row -> Stream.of(x).mapToDouble(other -> dot(row, other)).toArray())
                .toArray(double[][]::new);
        double[][] next = new double[x.length][x[0].length];
        for (int i = 0; i < x.length; i++) {
            for (int k = 0; k < x.length; k++) {
                double factor = (i == k ? 3.4445 : 0) - 4.775 * gram[i][k] + 2.0315 * dot(gram[i], gram[k]);
                for (int j = 0; j < x[k].length; j++) {
                    next[i][j] += factor * x[k][j];
                }
            }
        }
        return next;
    }

    private static double dot(double[] a, double[] b) {
        double sum = 0;
        for (int i = 0; i < a.length; i++) {
            sum += a[i] * b[i];
        }
        return sum;
    }

    private static double[] minus(double[] a, double[] b) {
        double[] difference = new double[a.length];
        Arrays.setAll(difference, i -> a[i] - b[i]);
        return difference;
    }
}
