package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.example.PromptSample;
import org.steelworks.core.generation.Arithmetic;
import org.steelworks.core.model.Parameter;
import org.steelworks.core.model.ParameterTable;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.recipe.RecipeReader;
import org.steelworks.core.reward.Episode;
import org.steelworks.core.reward.RewardFunction.Answer;
import org.steelworks.core.reward.RewardFunction.ScoredAnswer;
import org.steelworks.core.reward.RewardFunction.Verdict;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec.Precision;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.fixture.TinyModels;
import org.steelworks.gpu.kernel.KernelLibrary;
import org.steelworks.gpu.logits.ModelProbe;
import org.steelworks.gpu.logits.UpdateRows;
import org.steelworks.gpu.model.DeviceVectors;
import org.steelworks.gpu.model.GradientTarget;
import org.steelworks.gpu.model.MicroBatch;
import org.steelworks.gpu.model.MicroBatchLoss;
import org.steelworks.gpu.model.SectionListener;
import org.steelworks.gpu.model.SteelDecoder;
import org.steelworks.gpu.objective.Advantages;
import org.steelworks.gpu.tensor.FlatVectors;

/**
 * Tests the loss and the gradients of a GRPO step against TRL's GRPOTrainer, with the same completions and rewards.
 * {@code tools/make_grpo_cases.py} generates the cases.
 *
 * <p>Errors of a gradient are relative to its largest element. In bf16-mixed, the tolerance is four times TRL's own
 * error against fp32.
 */
public class GrpoGoldenTest {
    /**
     * TRL adds 1e-4 to a group's standard deviation, and we add 1e-6. With these rewards, the advantages differ by 3e-5
     * of their size. Rounding adds about 1e-6.
     */
    private static final double FP32_TOLERANCE = 1e-4;

    private static final int SAMPLE_LENGTH = PromptSample.length(8, 8);
    private static final JsonNode INPUTS = GoldenFiles.json("grpo/inputs.json");
    private static final JsonNode CASES = GoldenFiles.json("grpo/cases.json");
    private static final Map<String, HostTensor> EXPECTED = GoldenFiles.tensors("grpo/expected.safetensors");
    private static final ModelSpec MODEL =
            ModelConfigReader.read(INPUTS.get("config").toString(), "inputs.json");
    private static final List<Group> GROUPS = elements(INPUTS.get("groups"), Group::of);

    private record Group(int[] prompt, List<Answer> completions, double[] rewards) {
        List<Episode> episodes() {
            return Episode.ofAll(
                    prompt,
                    completions,
                    Arrays.stream(rewards)
                            .mapToObj(reward -> new ScoredAnswer("", reward, Verdict.RIGHT))
                            .toList());
        }

        static Group of(JsonNode json) {
            return new Group(
                    GoldenFiles.ints(json.get("prompt")),
                    elements(json.get("completions"), ids -> new Answer(GoldenFiles.ints(ids), true)),
                    GoldenFiles.doubles(json.get("rewards")));
        }
    }

    /** The mean loss, and its gradients by parameter name. */
    private record Step(double loss, Map<String, HostTensor> gradients) {}

    @ParameterizedTest
    @EnumSource
    void shouldMatchTrl(Precision precision) {
        check(OnDevice.CPU, precision);
    }

    /** Checks all cases on a device. */
    public static void check(OnDevice.Target device, Precision precision) {
        assertThat(CASES).isNotEmpty();
        device.run(library -> CASES.fieldNames()
                .forEachRemaining(
                        name -> assertMatches(train(library, name, precision, Arithmetic.NEWEST), name, precision)));
    }

    @Test
    void shouldUseTheTemperatureWithLibtorchsUpdate() {
        OnDevice.run(library -> assertMatches(
                train(library, "t2_kl0.5", Precision.FP32, Arithmetic.V6_LIBTORCH), "t2_kl0.5", Precision.FP32));
    }

    @Test
    void shouldKeepTheLossAtTemperatureOneInEarlierVersions() {
        OnDevice.run(library -> {
            for (Arithmetic version : List.of(Arithmetic.V1, Arithmetic.V2, Arithmetic.V5)) {
                assertMatches(train(library, "t2_kl0.5", Precision.FP32, version), "t1_kl0.5", Precision.FP32);
            }
        });
    }

    /** The probe computes {@code steel logits --objective grpo}. Its rows here share no prompt. */
    @Test
    void shouldMatchTrlInTheProbe() {
        OnDevice.run(library -> {
            try (ModelProbe policy = new ModelProbe(library, fullPolicy());
                    ModelProbe reference = new ModelProbe(library, reference())) {
                ModelProbe.Update update = policy.update(rows(), objective("t2_kl0.5"), reference, true, () -> false);

                assertMatches(new Step(update.loss(), update.gradients()), "t2_kl0.5", Precision.FP32);
            }
        });
    }

    private static UpdateRows rows() {
        int count = GROUPS.stream().mapToInt(group -> group.rewards.length).sum();
        long[] ids = new long[count * SAMPLE_LENGTH];
        long[] targets = new long[ids.length];
        Arrays.fill(targets, MicroBatch.IGNORE_INDEX);
        int start = 0;
        for (Group group : GROUPS) {
            for (Answer completion : group.completions) {
                int position = start;
                for (int id : group.prompt) {
                    ids[position++] = id;
                }
                for (int id : completion.ids()) {
                    targets[position - 1] = id;
                    ids[position++] = id;
                }
                start += SAMPLE_LENGTH;
            }
        }
        double[] advantages = GROUPS.stream()
                .flatMapToDouble(group -> Arrays.stream(Advantages.of(group.rewards, true)))
                .toArray();
        return new UpdateRows(
                MicroBatch.of(ids, targets, count), IntStream.range(0, count).toArray(), advantages, null);
    }

    /** Computes all groups as one micro-batch, and divides by its count as a step does. */
    private static Step train(KernelLibrary library, String name, Precision precision, Arithmetic arithmetic) {
        int rank = CASES.get(name).get("rank").asInt();
        ModelSpec model = rank == 0 ? MODEL : MODEL.withLora(LoraSpec.allLinear(MODEL, rank, rank));
        ParameterTable table = ParameterTable.of(model);
        RunSetup plain = SeparateDeviceMemoryTest.setup("raw_raw", precision);
        RunSetup setup = new RunSetup(plain.run(), model, plain.train(), SAMPLE_LENGTH, "", "", 1, 0, objective(name))
                .withArithmetic(arithmetic);
        FlatVectors gradient = FlatVectors.zeros(table);
        try (SteelDecoder decoder = new SteelDecoder(library, table, precision, setup.arithmetic());
                DeviceVectors reference = decoder.bind(reference());
                DeviceVectors policy = decoder.bind(rank == 0 ? fullPolicy() : TinyModels.weightsSeededByName(table));
                DeviceVectors deviceGradient = decoder.bind(gradient)) {
            if (rank > 0) {
                policy.attachToBase(reference);
            }
            GrpoWork work = new GrpoWork(
                    decoder,
                    setup,
                    null,
                    setup.traits().needsReferenceModel() ? () -> reference : null,
                    AnswerListener.NONE);
            MicroBatchLoss loss = work.trainOn(
                    new long[GROUPS.size()],
                    GROUPS.stream().map(Group::episodes).toList(),
                    policy,
                    new GradientTarget(deviceGradient, false, 1),
                    SectionListener.NONE,
                    () -> false);
            OnDevice.store(deviceGradient, gradient);
            scale(gradient, 1f / loss.targetCount());
            return new Step(loss.sum() / loss.targetCount(), gradient.tensors());
        }
    }

    private static ObjectiveSpec objective(String name) {
        List<String> keys = CASES.get(name).get("grpo").properties().stream()
                .map(key -> "grpo." + key.getKey() + "=" + key.getValue().asText())
                .toList();
        return RecipeReader.objective(RunKind.GRPO, keys).withSampleLength(SAMPLE_LENGTH);
    }

    private static FlatVectors reference() {
        return TinyModels.weightsSeededByName(ParameterTable.of(MODEL));
    }

    private static FlatVectors fullPolicy() {
        FlatVectors weights = reference();
        scale(weights, INPUTS.get("policy_factor").floatValue());
        return weights;
    }

    private static void scale(FlatVectors vectors, float factor) {
        for (Parameter parameter : vectors.table().parameters()) {
            FloatBuffer values = vectors.bytes(parameter).asFloatBuffer();
            for (int i = 0; i < values.limit(); i++) {
                values.put(i, values.get(i) * factor);
            }
        }
    }

    /** The loss is a mean of terms of about 1, so its tolerance is absolute. */
    private static void assertMatches(Step step, String name, Precision precision) {
        double tolerance = precision == Precision.FP32
                ? FP32_TOLERANCE
                : 4 * CASES.get(name).get("bf16_error").asDouble();
        FloatBuffer expected = FloatBuffer.wrap(GoldenFiles.floats(EXPECTED.get(name)));
        assertThat(step.loss).as("%s: loss", name).isCloseTo(expected.get(), within(tolerance));
        for (String parameter : step.gradients.keySet().stream().sorted().toList()) {
            assertThat(GoldenFiles.sampledError(GoldenFiles.floats(step.gradients.get(parameter)), expected))
                    .as("%s: gradient of %s", name, parameter)
                    .isLessThanOrEqualTo(tolerance);
        }
        assertThat(expected.remaining()).isZero();
    }

    private static <T> List<T> elements(JsonNode array, Function<JsonNode, T> reader) {
        List<T> elements = new ArrayList<>();
        array.forEach(element -> elements.add(reader.apply(element)));
        return elements;
    }
}
