package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.FloatBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.steelworks.core.example.MarkedToken;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.LoraSpec;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.RunKind;
import org.steelworks.core.spec.TrainSpec.Precision;
import org.steelworks.core.tensor.HostTensor;
import org.steelworks.gpu.fixture.DistillSetups;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;
import org.steelworks.gpu.kernel.KernelLibrary;

/**
 * Tests the loss of distillation and its gradients against TRL, with one example in each row and with packed rows.
 * {@code tools/make_distill_cases.py} generates the cases.
 *
 * <p>Errors of a gradient are relative to its largest element. In bf16-mixed, the tolerance is four times TRL's own
 * error against fp32.
 */
public class DistillGoldenTest {
    /**
     * A gradient is the difference of two similar distributions, whose rounding errors of 1e-7 are therefore 1e-5 of it.
     * Another beta or temperature changes it by over a tenth.
     */
    private static final double FP32_TOLERANCE = 5e-5;

    private static final JsonNode INPUTS = GoldenFiles.json("distill/inputs.json");
    private static final JsonNode CASES = GoldenFiles.json("distill/cases.json");
    private static final Map<String, HostTensor> EXPECTED = GoldenFiles.tensors("distill/expected.safetensors");

    @ParameterizedTest
    @EnumSource
    void shouldMatchTrl(Precision precision) {
        check(OnDevice.CPU, precision);
    }

    /** Checks all cases on a device. */
    public static void check(OnDevice.Target device, Precision precision) {
        assertThat(CASES).isNotEmpty();
        device.run(library -> CASES.fieldNames().forEachRemaining(name -> check(library, name, precision)));
    }

    private static void check(KernelLibrary library, String name, Precision precision) {
        JsonNode settings = CASES.get(name);
        ModelSpec base = model(settings.get("student"));
        int rank = settings.get("rank").asInt();
        ModelSpec student = rank == 0 ? base : base.withLora(LoraSpec.allLinear(base, rank, rank));
        DistillSpec distill = new DistillSpec(
                        model(settings.get("teacher")),
                        settings.get("weight").asDouble(),
                        settings.get("beta").asDouble(),
                        settings.get("temperature").asDouble(),
                        0,
                        1,
                        List.of())
                .withTeacherEnds(ids(settings.path("teacher_ends")))
                .withAnswerEnds(ids(settings.path("student_ends")));
        double tolerance = precision == Precision.FP32
                ? FP32_TOLERANCE
                : 4 * settings.get("bf16_error").asDouble();
        try (Distillation run =
                new Distillation(library, DistillSetups.of(RunKind.SFT, student, distill, precision, 4))) {
            for (int examplesPerRow : new int[] {1, 2}) {
                int[] rows = rows(examplesPerRow);
                long targets = Arrays.stream(rows).filter(MarkedToken::isTarget).count();
                assertMatches(run.train(0, rows, 1.0 / targets), name, tolerance);
            }
        }
    }

    private static List<Integer> ids(JsonNode array) {
        return Arrays.stream(GoldenFiles.ints(array)).boxed().toList();
    }

    private static ModelSpec model(JsonNode name) {
        return ModelConfigReader.read(INPUTS.get("models").get(name.asText()).toString(), "inputs.json");
    }

    private static int[] rows(int examplesPerRow) {
        List<int[]> examples = new ArrayList<>();
        for (JsonNode example : INPUTS.get("examples")) {
            int[] tokens = IntStream.concat(
                            Arrays.stream(GoldenFiles.ints(example.get("prompt"))),
                            Arrays.stream(GoldenFiles.ints(example.get("answer")))
                                    .map(MarkedToken::target))
                    .toArray();
            tokens[0] = MarkedToken.withExampleStart(tokens[0]);
            examples.add(tokens);
        }
        return DistillWorkTest.rows(examples, examplesPerRow);
    }

    /** The losses are means of terms of about 1, so their tolerance is absolute. */
    private static void assertMatches(Distillation.Result result, String name, double tolerance) {
        FloatBuffer expected = FloatBuffer.wrap(GoldenFiles.floats(EXPECTED.get(name)));
        assertThat(result.loss().sum() / result.loss().targetCount())
                .as("%s: loss", name)
                .isCloseTo(expected.get(), within(tolerance));
        for (String part : List.of("cross_entropy", "divergence")) {
            assertThat(result.metrics().get(part))
                    .as("%s: %s", name, part)
                    .isCloseTo(expected.get(), within(tolerance));
        }
        for (String parameter : result.gradients().keySet().stream().sorted().toList()) {
            assertThat(GoldenFiles.sampledError(
                            GoldenFiles.floats(result.gradients().get(parameter)), expected))
                    .as("%s: gradient of %s", name, parameter)
                    .isLessThanOrEqualTo(tolerance);
        }
        assertThat(expected.remaining()).isZero();
    }
}
