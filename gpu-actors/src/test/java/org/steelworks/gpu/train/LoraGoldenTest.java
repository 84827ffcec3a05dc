package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.zip.CRC32;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.generation.Base;
import org.steelworks.core.generation.Decision;
import org.steelworks.core.id.RunId;
import org.steelworks.core.model.LoraAdapter;
import org.steelworks.core.model.Nf4Layout;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.core.tensor.AlignedBuffers;
import org.steelworks.core.tensor.BufferSource;
import org.steelworks.core.tensor.DType;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.core.tensor.Nf4;
import org.steelworks.gpu.cache.KvCache;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.InMemoryWeights;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.SharedPrefixPasses;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.Nf4Loader;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.CausalLmLoss;
import org.steelworks.gpu.tensor.FlatVectors;
import org.steelworks.gpu.vector.PackedAdapter;
import org.steelworks.gpu.vector.PackedWeights;
import org.steelworks.gpu.vector.PagedCache;
import org.steelworks.gpu.vector.VectorModel;

/**
 * Tests LoRA against peft on small models of every family. {@code tools/make_lora_cases.py} generates the cases.
 *
 * <p>Errors are relative to a tensor's largest element. Each case records peft's own error against fp64 for each
 * precision. The tolerance is ten times that error in fp32, and four times the much larger error in bf16-mixed.
 */
public class LoraGoldenTest {
    private static final int ROWS = 2;
    private static final int LENGTH = 12;
    private static final int STEPS = 20;

    @ParameterizedTest
    @EnumSource
    void shouldComputeAndTrainAsPeftDoes(TrainSpec.Precision precision) {
        Map<String, HostTensor> expected = GoldenFiles.tensors("lora/expected.safetensors");
        JsonNode cases = GoldenFiles.json("lora/cases.json");
        assertThat(cases).isNotEmpty();
        OnDevice.run(library -> {
            long openTensorsBefore = library.memory().openTensors();
            for (Map.Entry<String, JsonNode> testCase : cases.properties()) {
                Case golden = new Case(
                        testCase.getKey(),
                        testCase.getValue(),
                        GoldenFiles.floats(expected.get(testCase.getKey())),
                        precision);
                golden.checkForwardAndBackward(library);
                golden.checkTrajectory(library);
            }
            assertThat(library.memory().openTensors()).isEqualTo(openTensorsBefore);
        });
    }

    /** Checks the logits and gradients of one case. */
    public static void check(OnDevice.Target device, String name, TrainSpec.Precision precision) {
        float[] expected = GoldenFiles.floats(
                GoldenFiles.tensors("lora/expected.safetensors").get(name));
        device.run(
                new Case(name, GoldenFiles.json("lora/cases.json").get(name), expected, precision)
                        ::checkForwardAndBackward);
    }

    /**
     * The peft cases have no MoE layers, so this test uses an identity instead. While B is zero, its gradient is scale
     * * G A^T, where G is the base matrix's gradient in full training. Other tests check G against Steel-LLM. The
     * tolerance allows for a different fp32 summation order.
     */
    @ParameterizedTest
    @ValueSource(strings = {"softmoe_v1_raw", "raw_senet", "softmoe_v2_raw_slots2", "softmoe_v3_senet"})
    void shouldBackpropagateThroughFrozenMoeLayers(String variant) {
        MicroBatch batch =
                MicroBatch.ofBlocks(IntStream.range(0, 26).map(i -> i * i % 97).toArray(), 2, 12);
        checkRankOneGradients(TinyModels.weights(variant), batch, TrainSpec.Precision.FP32, 1e-4);
    }

    /**
     * With rank 1, the gradient of B multiplies by one column of a wider tensor. The batch has 640 tokens, because
     * libtorch uses oneDNN only for more than 4096 products. The tolerance is about ten roundings to bf16. An
     * operand that is read with the wrong stride gives an error near 1.
     */
    @Test
    void shouldComputeGradientsOfRankOneInBfloat16() {
        MicroBatch batch =
                MicroBatch.ofBlocks(IntStream.range(0, 660).map(i -> i * i % 61).toArray(), 20, 32);
        FlatVectors base = TinyModels.weightsSeededByName(TinyModels.smallDenseTable());
        checkRankOneGradients(base, batch, TrainSpec.Precision.BF16_MIXED, 0.04);
    }

    /** Compares the gradients of the first layer's B matrices with those that full training in fp32 implies. */
    private static void checkRankOneGradients(
            FlatVectors base, MicroBatch batch, TrainSpec.Precision precision, double tolerance) {
        ModelSpec model = base.table().spec();
        FlatVectors adapter =
                FlatVectors.initial(ParameterTable.of(model.withLora(LoraSpec.allLinear(model, 1, 2))), 1);
        OnDevice.run(library -> {
            FlatVectors full = gradient(library, base, null, batch, TrainSpec.Precision.FP32, 0)
                    .getValue();
            FlatVectors lowRank =
                    gradient(library, base, adapter, batch, precision, 0).getValue();
            for (String name :
                    List.of("self_attn.q_proj", "self_attn.k_proj", "self_attn.v_proj", "self_attn.o_proj")) {
                String module = LoraSpec.module(0, name);
                float[] a = values(adapter, module + LoraAdapter.A_SUFFIX);
                float[] g = values(full, module + ".weight");
                float[] expected = new float[g.length / a.length];
                for (int i = 0; i < g.length; i++) {
                    expected[i / a.length] += 2 * g[i] * a[i % a.length];
                }
                assertThat(relativeError(values(lowRank, module + LoraAdapter.B_SUFFIX), expected))
                        .as(module)
                        .isLessThan(tolerance);
            }
        });
    }

    private static DeviceVectors bindBase(SteelDecoder decoder, KernelLibrary library, FlatVectors base) {
        if (!decoder.table().spec().hasNf4Base()) {
            return decoder.bind(base);
        }
        DType type = decoder.decoding().precision() == TrainSpec.Precision.FP32 ? DType.F32 : DType.BF16;
        try {
            return Nf4Loader.load(
                    library,
                    base.table(),
                    type,
                    Nf4Loader.Source.of(base.table(), PackedWeights.Source.of(base)::read),
                    matrix -> Optional.empty(),
                    Nf4Loader.Storage.PRIVATE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the loss and its gradient. */
    private static Map.Entry<Double, FlatVectors> gradient(
            KernelLibrary library,
            FlatVectors base,
            FlatVectors adapter,
            MicroBatch batch,
            TrainSpec.Precision precision,
            int recompute) {
        FlatVectors gradient = FlatVectors.zeros((adapter == null ? base : adapter).table());
        try (SteelDecoder decoder = new SteelDecoder(library, gradient.table(), precision);
                DeviceVectors frozen = bindBase(decoder, library, base);
                DeviceVectors weights = decoder.bind(adapter == null ? base : adapter);
                DeviceVectors deviceGradient = decoder.bind(gradient)) {
            weights.attachToBase(frozen);
            MicroBatchLoss loss = decoder.forwardBackward(
                    batch,
                    weights,
                    CausalLmLoss.plain(MicroBatch.IGNORE_INDEX),
                    new GradientTarget(deviceGradient, false, 1),
                    recompute,
                    SectionListener.NONE,
                    () -> false);
            OnDevice.store(deviceGradient, gradient);
            return Map.entry(loss.value(), gradient);
        }
    }

    private static float[] values(FlatVectors vectors, String name) {
        return floats(vectors.bytes(vectors.table().find(name)));
    }

    private static float[] floats(ByteBuffer bytes) {
        float[] values = new float[bytes.remaining() / Float.BYTES];
        bytes.asFloatBuffer().get(values);
        return values;
    }

    private static double relativeError(float[] actual, float[] expected) {
        assertThat(actual).hasSameSizeAs(expected);
        double maxAbsError = 0;
        double largest = 0;
        for (int i = 0; i < actual.length; i++) {
            maxAbsError = Math.max(maxAbsError, Math.abs(actual[i] - expected[i]));
            largest = Math.max(largest, Math.abs(expected[i]));
        }
        return maxAbsError / largest;
    }

    private static final class Case {
        private final String name;
        private final JsonNode golden;
        private final float[] expected;
        private final TrainSpec.Precision precision;
        private final ParameterTable table;
        private final FlatVectors base;
        private final FlatVectors adapter;
        private final int[] ids;
        private final int vocabSize;

        Case(String name, JsonNode golden, float[] expected, TrainSpec.Precision precision) {
            this.name = name;
            this.golden = golden;
            this.expected = expected;
            this.precision = precision;
            List<String> targets = new ArrayList<>();
            golden.at("/lora/targets").forEach(target -> targets.add(target.asText()));
            ModelSpec model = ModelConfigReader.read(golden.get("config").toString(), name);
            int rank = golden.at("/lora/rank").asInt();
            double alpha = golden.at("/lora/alpha").asDouble();
            this.table = ParameterTable.of(model.withLora((targets.equals(List.of("all-linear"))
                            ? LoraSpec.allLinear(model, rank, alpha)
                            : new LoraSpec(rank, alpha, targets))
                    .withBase(LoraSpec.BaseFormat.parse(golden.at("/lora/base").textValue()))));
            this.base = TinyModels.weightsSeededByName(table.base());
            this.adapter = TinyModels.weightsSeededByName(table);
            this.ids = GoldenFiles.ints(golden.get("ids"));
            this.vocabSize = table.spec().vocabSize();
        }

        private double tolerance(String key) {
            return golden.get(key).get(precision.key()).asDouble() * (precision == TrainSpec.Precision.FP32 ? 10 : 4);
        }

        private List<String> names() {
            return table.parameters().stream().map(Parameter::name).sorted().toList();
        }

        void checkForwardAndBackward(KernelLibrary library) throws IOException {
            assertThat(TinyModels.crc(String.join(" ", names())))
                    .as("%s trains %s", name, names())
                    .isEqualTo(golden.get("parameters").asLong());
            checkLibtorchLogits(library);
            LoraAdapter values = LoraAdapter.read(table, PackedWeights.Source.of(adapter)::read);
            PackedWeights.Source frozen = PackedWeights.Source.of(expandedBase());
            checkCpuDecoder("CPU decoder", frozen, PackedAdapter.of(values));
            checkCpuDecoder(
                    "merged weights",
                    (parameter, first, out) -> {
                        FloatBuffer range = out.asFloatBuffer();
                        frozen.read(parameter, first, out);
                        values.mergeInto(parameter, first, range);
                    },
                    PackedAdapter.NONE);
            int[] tokens = IntStream.range(0, ids.length)
                    .map(i -> i % LENGTH == 0
                            ? MarkedToken.withExampleStart(MarkedToken.context(ids[i]))
                            : MarkedToken.target(ids[i]))
                    .toArray();
            Map.Entry<Double, FlatVectors> unpacked =
                    gradient(library, base, adapter, MicroBatch.ofRows(tokens, ROWS), precision, 0);
            checkGradient("gradient", unpacked);
            try (SteelDecoder decoder = new SteelDecoder(library, table, precision);
                    DeviceVectors baseWeights = bindBase(decoder, library, base);
                    DeviceVectors weights = decoder.bind(adapter)) {
                weights.attachToBase(baseWeights);
                checkGradient("gradient with shared prefixes", SharedPrefixPasses.run(decoder, weights, ids, LENGTH));
            }
            checkGradient(
                    "gradient of a packed row",
                    gradient(library, base, adapter, MicroBatch.ofRows(tokens, 1), precision, 0));
            assertThat(gradient(library, base, adapter, MicroBatch.ofRows(tokens, ROWS), precision, 2)
                            .getValue()
                            .buffers())
                    .as("%s: recomputed gradient", name)
                    .isEqualTo(unpacked.getValue().buffers());
        }

        /** Returns the base's values. Quantized ones must be exactly those of bitsandbytes. */
        private FlatVectors expandedBase() {
            if (!table.spec().hasNf4Base()) {
                return base;
            }
            FlatVectors expanded = TinyModels.weightsSeededByName(table.base());
            CRC32 checksum = new CRC32();
            table.base().parameters().stream()
                    .filter(parameter -> Nf4Layout.quantizes(table.base(), parameter))
                    .sorted(Comparator.comparing(Parameter::name))
                    .forEach(matrix -> {
                        Nf4.round(expanded.bytes(matrix).asFloatBuffer());
                        checksum.update(expanded.bytes(matrix));
                    });
            assertThat(checksum.getValue())
                    .as(name)
                    .isEqualTo(golden.get("matrices").asLong());
            return expanded;
        }

        /** Checks the logits of a full pass and of cached decoding. */
        private void checkLibtorchLogits(KernelLibrary library) {
            try (SteelDecoder decoder = new SteelDecoder(library, table, precision);
                    DeviceVectors frozen = bindBase(decoder, library, base);
                    DeviceVectors weights = decoder.bind(adapter);
                    KvCache cache = decoder.cache(LENGTH)) {
                weights.attachToBase(frozen);
                ByteBuffer logits = AlignedBuffers.allocate(DType.F32, (long) ids.length * vocabSize);
                long[] longs = Arrays.stream(ids).asLongStream().toArray();
                decoder.logits(MicroBatch.of(longs, longs, ROWS), weights, logits, () -> false);
                checkLogits("logits", floats(logits), 0);
                ByteBuffer stepLogits = AlignedBuffers.allocate(DType.F32, 2L * vocabSize);
                decoder.prefill(Arrays.copyOf(ids, 7), weights, cache, () -> false)
                        .close();
                decoder.decodeStep(new int[] {ids[7]}, weights, List.of(cache), 2, stepLogits, () -> false);
                checkLogits("logits of a step", Arrays.copyOf(floats(stepLogits), vocabSize), 7);
            }
        }

        /** Checks a multi-token prefill and then a single token. */
        private void checkCpuDecoder(String label, PackedWeights.Source source, PackedAdapter packedAdapter)
                throws IOException {
            PackedWeights packed = new PackedWeights(table.base(), false);
            packed.fill(source);
            try (VectorModel model = new VectorModel(packed, packedAdapter, 2)) {
                PagedCache cache = new PagedCache(table.spec());
                model.forward(List.of(new VectorModel.SequenceChunk(cache, Arrays.copyOf(ids, 7))), () -> false);
                model.logits(0, 7, (logits, row) -> checkLogits(label, logits, row));
                model.forward(List.of(new VectorModel.SequenceChunk(cache, new int[] {ids[7]})), () -> false);
                model.logits(0, 1, (logits, row) -> checkLogits(label, logits, 7));
            }
        }

        private void checkLogits(String label, float[] actual, int firstPosition) {
            float[] all = Arrays.copyOf(expected, ids.length * vocabSize);
            float[] replaced = all.clone();
            System.arraycopy(actual, 0, replaced, firstPosition * vocabSize, actual.length);
            assertThat(relativeError(replaced, all)).as("%s: %s", name, label).isLessThanOrEqualTo(tolerance("error"));
        }

        /**
         * The golden array holds the logits, the loss, and then each parameter's gradient norm, maximum magnitude and
         * sampled elements.
         */
        private void checkGradient(String label, Map.Entry<Double, FlatVectors> result) {
            FloatBuffer goldenValues = FloatBuffer.wrap(expected).position(ids.length * vocabSize);
            assertThat(Math.abs(result.getKey() / goldenValues.get() - 1))
                    .as("%s: loss", name)
                    .isLessThanOrEqualTo(tolerance("error"));
            for (String parameter : names()) {
                assertThat(GoldenFiles.sampledError(values(result.getValue(), parameter), goldenValues))
                        .as("%s: %s of %s", name, label, parameter)
                        .isLessThanOrEqualTo(tolerance("error"));
            }
            assertThat(goldenValues.remaining()).isEqualTo(2 * STEPS);
        }

        void checkTrajectory(KernelLibrary library) throws IOException, InterruptedException {
            for (Parameter parameter : table.parameters()) {
                if (parameter.name().endsWith(LoraAdapter.B_SUFFIX)) {
                    adapter.bytes(parameter).asFloatBuffer().put(new float[(int) parameter.length()]);
                }
            }
            RunSetup setup = new RunSetup(new RunId("lora"), table.spec(), trainSpec(), LENGTH - 1, "", "", 1000, 0);
            float[] losses = new float[STEPS];
            float[] norms = new float[STEPS];
            try (RunDevice device = new RunDevice(
                    library, library, setup, new InMemoryWeights(adapter, base), BufferSource.PRIVATE, null)) {
                TrainStep trainer = new TrainStep(
                        device, StepSpecs.of(setup, device.memory().buckets()));
                trainer.load(Base.initial());
                for (int step = 0; step < STEPS; step++) {
                    Decision decision = trainer.run(
                            step + 1, step, leaf -> Arrays.copyOfRange(ids, leaf * LENGTH, (leaf + 1) * LENGTH));
                    losses[step] = (float) decision.loss();
                    norms[step] = (float) decision.gradNorm();
                }
            }
            int end = expected.length;
            assertThat(relativeError(losses, Arrays.copyOfRange(expected, end - 2 * STEPS, end - STEPS)))
                    .as("%s: losses", name)
                    .isLessThanOrEqualTo(tolerance("trajectory_error"));
            assertThat(relativeError(norms, Arrays.copyOfRange(expected, end - STEPS, end)))
                    .as("%s: gradient norms", name)
                    .isLessThanOrEqualTo(tolerance("trajectory_error"));
        }

        private TrainSpec trainSpec() {
            return TrainSpec.builder()
                    .steps(STEPS)
                    .globalBatch(ROWS)
                    .microBatch(1)
                    .optimizer(new TrainSpec.Optimizer(1e-2, 0.9, 0.95, 1e-8, 0.05, List.of(), 1.0))
                    .precision(precision)
                    .seed(7)
                    .loss(new TrainSpec.Loss(TrainSpec.Loss.Normalize.TOKEN, 0, 0, 1))
                    .build();
        }
    }
}
