package org.steelworks.gpu.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.protocol.RunSetup;
import org.steelworks.core.spec.TrainSpec;
import org.steelworks.gpu.fixture.GoldenFiles;
import org.steelworks.gpu.fixture.OnDevice;

/** Tests training step by step against every recorded reference run, for each model variant in fp32 and bf16-mixed. */
@Tag("goldens")
class ReferenceTrajectoriesTest {
    private static final Path MODELS =
            Path.of(System.getProperty("steel.goldens", "")).resolve("model").toAbsolutePath();

    static Stream<String> trajectories() throws IOException {
        try (Stream<Path> folders = Files.list(MODELS.resolve("trajectories"))) {
            return folders
                    .filter(Files::isDirectory)
                    .map(folder -> folder.getFileName().toString())
                    .sorted()
                    .toList()
                    .stream();
        }
    }

    @ParameterizedTest
    @MethodSource("trajectories")
    void shouldMatchLossGradNormAndLearningRateAtEveryStep(String name) {
        String folder = MODELS.resolve("trajectories").resolve(name).toString();
        JsonNode manifest = GoldenFiles.json(folder + "/manifest.json");
        JsonNode expected = GoldenFiles.json(folder + "/trajectory.json");
        String variant = MODELS.resolve(manifest.get("variant").asText()).toString();
        ReferenceRun run = new ReferenceRun(setup(manifest, variant), variant, tokens(folder, manifest));
        JsonNode tolerances = manifest.get("tolerances");

        OnDevice.run(library -> run.train(library, (step, decision, memory) -> {
            assertThat(decision.loss())
                    .as("loss of step " + step)
                    .isCloseTo(
                            expected.get("step_loss").get(step).asDouble(),
                            within(tolerances.get("step_loss_abs").asDouble()));
            double norm = expected.get("step_grad_norm").get(step).asDouble();
            assertThat(Math.abs(decision.gradNorm() / norm - 1))
                    .as("gradient norm of step " + step)
                    .isLessThanOrEqualTo(tolerances.get("grad_norm_rel").asDouble());
            assertThat(decision.learningRate())
                    .isCloseTo(expected.get("step_lr").get(step).asDouble(), within(1e-15));
        }));
    }

    private static int[] tokens(String folder, JsonNode manifest) {
        String variant = manifest.get("variant").asText();
        String localFile = folder + "/tokens.safetensors";
        String file = Files.exists(Path.of(localFile))
                ? localFile
                : MODELS.resolve("trajectories/" + variant.substring(variant.indexOf('/') + 1) + "_fp32")
                        + "/tokens.safetensors";
        return Arrays.stream(GoldenFiles.longs(GoldenFiles.tensors(file).get("tokens")))
                .mapToInt(Math::toIntExact)
                .toArray();
    }

    private static RunSetup setup(JsonNode manifest, String variant) {
        JsonNode recipe = manifest.has("recipe")
                ? manifest.get("recipe")
                : GoldenFiles.json(MODELS + "/trajectories/raw_raw_fp32/manifest.json")
                        .get("recipe");
        double clip =
                manifest.path("grad_clip").asDouble(recipe.get("grad_clip").asDouble());
        boolean mixed = manifest.path("precision").asText().contains("bf16");
        return ReferenceRun.setup(
                recipe, clip, mixed ? TrainSpec.Precision.BF16_MIXED : TrainSpec.Precision.FP32, variant);
    }
}
