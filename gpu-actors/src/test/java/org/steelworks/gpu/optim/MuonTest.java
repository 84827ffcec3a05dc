package org.steelworks.gpu.optim;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.FloatBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.bucket.Bucket;
import org.steelworks.core.bucket.BucketPlan;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.FeedForwardSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.MuonSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.MuonSetups;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.tensor.FlatVectors;

/** Compares twenty updates with {@code torch.optim.Muon} and {@code AdamW}. See {@code tools/make_muon_cases.py}. */
class MuonTest {
    /** PyTorch rounds fifteen or more products in a row to bf16, each by up to 2^-8. */
    private static final double BF16_TOLERANCE = 15.0 / 256;

    /** Without that cast, fp32 rounding of 1e-7 remains, which five iterations magnify up to 3.4445^5 = 485 times. */
    private static final double FP32_TOLERANCE = 5e-5;

    @ParameterizedTest
    @ValueSource(strings = {"dense", "other_settings", "large", "experts", "lora"})
    void shouldFollowPyTorch(String name) {
        assertFollowsPyTorch(name, Arithmetic.NEWEST);
        assertFollowsPyTorch(name, Arithmetic.V4);
    }

    private static void assertFollowsPyTorch(String name, Arithmetic arithmetic) {
        ParameterTable table = ParameterTable.of(model(name));
        MuonSpec spec = name.equals("other_settings")
                ? new MuonSpec(0.8, false, 7, MuonSpec.RateAdjustment.ORIGINAL)
                : MuonSpec.DEFAULT;
        FlatVectors initial = FlatVectors.zeros(table);
        noise(initial, 0);
        FlatVectors trained = train(table, spec, arithmetic, MuonTest::noise);
        JsonNode golden = GoldenFiles.json("trajectory/muon.json").get(name);
        assertThat(golden.get("bf16")).isNotEmpty();
        golden.get("bf16").fieldNames().forEachRemaining(parameter -> {
            FloatBuffer before = values(initial, table.find(parameter));
            FloatBuffer after = values(trained, table.find(parameter));
            assertThat(relativeError(before, after, golden.get("bf16").get(parameter)))
                    .as(parameter)
                    .isLessThan(BF16_TOLERANCE);
            assertThat(relativeError(before, after, golden.get("fp32").get(parameter)))
                    .as(parameter)
                    .isLessThan(FP32_TOLERANCE);
        });
    }

    /** A constant matrix has rank 1 at most, and the squares of these values underflow or overflow. */
    @ParameterizedTest
    @ValueSource(floats = {0, 1e-30f, 0.3f, 1e30f})
    void shouldKeepMatricesBoundedForDegenerateGradients(float value) {
        ParameterTable table = ParameterTable.of(MuonSetups.model(FeedForwardSpec.swiGlu(5000)));
        List<Parameter> matrices =
                table.parameters().stream().filter(table::isLayerMatrix).toList();
        FlatVectors trained = train(table, MuonSpec.DEFAULT, Arithmetic.NEWEST, (gradient, step) -> {
            for (Parameter matrix : matrices) {
                FloatBuffer values = values(gradient, matrix);
                while (values.hasRemaining()) {
                    values.put(value);
                }
            }
        });
        for (Parameter matrix : matrices) {
            FloatBuffer weights = values(trained, matrix);
            // Weights start within 0.5. A step changes them by about a fifth of a rate of at most 0.012.
            assertThat(IntStream.range(0, weights.limit()).allMatch(i -> Math.abs(weights.get(i)) < 0.55))
                    .as(matrix.name())
                    .isTrue();
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"dense", "large", "experts", "lora"})
    void shouldShowAChangedIterationInTheAuditsProbe(String name) {
        ParameterTable table = ParameterTable.of(model(name));
        OnDevice.run(library -> {
            List<List<Digest128>> probes = Stream.of(1, 1, 2)
                    .map(iterations -> {
                        TrainSpec train = MuonSetups.train(
                                new MuonSpec(0.8, false, iterations, MuonSpec.RateAdjustment.ORIGINAL),
                                TrainSpec.Precision.FP32,
                                TrainSpec.Device.CPU);
                        return new Optimizer(library, library, train.optimizer(), train.precision(), Arithmetic.NEWEST)
                                .probe(
                                        UpdatePlan.of(
                                                table,
                                                BucketPlan.of(
                                                        table, train.optimizer().name()),
                                                train.optimizer()),
                                        1);
                    })
                    .toList();
            assertThat(probes.get(0)).isEqualTo(probes.get(1)).isNotEqualTo(probes.get(2));
        });
    }

    private static ModelSpec model(String name) {
        ModelSpec dense = MuonSetups.model(FeedForwardSpec.swiGlu(21));
        return switch (name) {
            case "large" -> MuonSetups.LARGE;
            case "experts" ->
                MuonSetups.model(FeedForwardSpec.steel(FeedForwardKind.SOFTMOE_V1, MlpKind.RAW, 24, 2, 3, 1));
            case "lora" -> dense.withLora(new LoraSpec(4, 8, List.of("k_proj", "v_proj")));
            default -> dense;
        };
    }

    private static FlatVectors train(
            ParameterTable table, MuonSpec spec, Arithmetic arithmetic, ObjIntConsumer<FlatVectors> fillGradient) {
        TrainSpec train = MuonSetups.train(spec, TrainSpec.Precision.FP32, TrainSpec.Device.CPU);
        BucketPlan buckets = BucketPlan.of(table, train.optimizer().name());
        UpdatePlan plan = UpdatePlan.of(table, buckets, train.optimizer());
        FlatVectors weights = FlatVectors.zeros(table);
        FlatVectors gradient = FlatVectors.zeros(table);
        FlatVectors first = FlatVectors.zeros(table);
        FlatVectors second = FlatVectors.zeros(table);
        List<Optimizer.BucketState> states = buckets.buckets().stream()
                .map(b -> new Optimizer.BucketState(
                        weights.bytes(b), gradient.bytes(b), first.bytes(b), second.bytes(b), null))
                .toList();
        List<int[]> units =
                buckets.units().split(IntStream.range(0, buckets.size()).toArray());
        noise(weights, 0);
        OnDevice.run(library -> {
            Optimizer optimizer = new Optimizer(library, library, train.optimizer(), train.precision(), arithmetic);
            long openTensors = library.memory().openTensors();
            for (int step = 1; step <= MuonSetups.STEPS; step++) {
                fillGradient.accept(gradient, step);
                Optimizer.Step settings = new Optimizer.Step(train.optimizer().lr(), 1f / (1 + step % 2), step - 1);
                units.forEach(unit -> optimizer.update(unit, states::get, settings, plan));
            }
            assertThat(library.memory().openTensors()).isEqualTo(openTensors);
        });
        return weights;
    }

    private static void noise(FlatVectors vectors, int step) {
        for (Parameter parameter : vectors.table().parameters()) {
            CRC32 seed = new CRC32();
            seed.update((parameter.name() + " " + step).getBytes(StandardCharsets.UTF_8));
            FloatBuffer values = values(vectors, parameter);
            for (int i = 0; i < values.limit(); i++) {
                values.put(i, (mix(mix(i + seed.getValue())) >> 16) / 65536f - 0.5f);
            }
        }
    }

    private static long mix(long x) {
        return (((x >> 16) ^ x) * 0x45D9F3B) & 0xFFFFFFFFL;
    }

    private static FloatBuffer values(FlatVectors vectors, Parameter parameter) {
        return vectors.bytes(new Bucket(0, parameter.vector(), parameter.offset(), (int) parameter.length()))
                .asFloatBuffer();
    }

    private static double relativeError(FloatBuffer before, FloatBuffer after, JsonNode changes) {
        double error = 0;
        double norm = 0;
        for (int i = 0; i < changes.size(); i++) {
            int index = i * (before.limit() - 1) / (changes.size() - 1);
            error = Math.hypot(
                    error, after.get(index) - before.get(index) - changes.get(i).asDouble());
            norm = Math.hypot(norm, changes.get(i).asDouble());
        }
        return error / norm;
    }
}
