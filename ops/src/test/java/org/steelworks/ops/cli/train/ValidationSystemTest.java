package org.steelworks.ops.cli.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyRun;
import org.steelworks.ops.testkit.TinyModel;

/** Tests periodic validation with real processes. */
@Timeout(900)
class ValidationSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int STEPS = 12;

    @TempDir
    private Path folder;

    @Test
    void validationLossOfFrozenWeightsEqualsTheMeanTrainingLoss() throws IOException {
        Path recipe = recipe("validation: [{path: shards}]", 2 * STEPS);
        // This rule scores the blocks that the sequential order trains on.
        Files.writeString(
                recipe,
                Files.readString(recipe).replace("  validate_every", "  validation_rule: first\n  validate_every"));
        Path run = folder.resolve("still");
        train(recipe, run, 1, "train.optimizer.lr=1.0e-30");

        double sum = 0;
        for (JsonNode step : metrics(run)) {
            sum += step.path("loss").asDouble();
        }
        // The training and no-grad forward passes sum the same fp32 values in different kernels, so rounding differs.
        assertThat(validationLosses(run).get((long) STEPS)).isCloseTo(sum / STEPS, within(1e-6));
        assertThat(validationLosses(run).get(0L))
                .isEqualTo(validationLosses(run).get((long) STEPS));
    }

    @Test
    void validationLossIsIndependentOfWorkerCountAndSharding() throws IOException {
        TinyRun.writeMixture(folder, STEPS);
        Path recipe = recipe("validation: [{path: shards}, {path: more, weight: 2}]", 7);
        Path oneWorkerRun = folder.resolve("one");
        Path twoWorkerRun = folder.resolve("two");
        train(recipe, oneWorkerRun, 1, "train.seed=1");
        train(recipe, twoWorkerRun, 2, "cluster.replicas=1");

        Map<Long, Double> losses = validationLosses(oneWorkerRun);
        assertThat(losses).containsOnlyKeys(0L, 5L, 10L, 12L);
        assertThat(losses.get(12L)).isLessThan(losses.get(5L));
        assertThat(losses.get(5L)).isLessThan(losses.get(0L));
        assertThat(validationLosses(twoWorkerRun)).isEqualTo(losses);
        assertThat(twoWorkerRun.resolve("plots/validation_loss.svg")).isRegularFile();
    }

    /** Both runs score the same 6 of 11 rows, and the second has a worker without a batch. */
    @Test
    @Tag("long")
    void sftValidationLossIsIndependentOfTheMicroBatch() throws IOException {
        TinyModel.write(folder.resolve("model"));
        for (String name : List.of("train", "held")) {
            Files.write(
                    folder.resolve(name + ".jsonl"),
                    IntStream.range(0, 11)
                            .mapToObj(i -> "{\"prompt\": \"%s %d?\", \"completion\": \"%s\"}"
                                    .formatted(name, i, "low ".repeat(1 + i * i % 13)))
                            .toList());
        }
        String recipe = "{kind: sft, model: {init: ./model}, data: {train: [{path: train.jsonl}],"
                + " validation: [{path: held.jsonl}], sequence_length: 160},"
                + " train: {steps: 1, global_batch: 12, precision: fp32, micro_batch: %d, validate_batches: %d}}";
        Path single = folder.resolve("single");
        Path batched = folder.resolve("batched");
        train(Files.writeString(folder.resolve("1.yaml"), recipe.formatted(1, 6)), single, 1, "train.seed=1");
        train(Files.writeString(folder.resolve("6.yaml"), recipe.formatted(6, 1)), batched, 2, "train.seed=1");

        assertThat(single.resolve("recipe.resolved.yaml")).content().contains("validation_rule: pooled");
        // Another batch shape rounds fp32 products differently, by about 1e-6 of a loss near 6.
        assertThat(validationLosses(batched).get(0L))
                .isCloseTo(validationLosses(single).get(0L), within(1e-5));
    }

    private Path recipe(String validation, int batches) throws IOException {
        Path recipe = TinyRun.write(folder, STEPS);
        return Files.writeString(
                recipe,
                Files.readString(recipe)
                        .replace("  order: sequential", "  order: sequential\n  " + validation)
                        .replace(
                                "  precision: fp32",
                                "  precision: fp32\n  validate_every: 5\n  validate_batches: " + batches));
    }

    private static void train(Path recipe, Path run, int workers, String override) {
        CliRun train = CliRun.of("train", recipe, "--dir", run, "--workers", workers, "--set", override);
        assertThat(train.exitCode()).as(train.err()).isZero();
    }

    private static Map<Long, Double> validationLosses(Path run) throws IOException {
        Map<Long, Double> losses = new TreeMap<>();
        for (JsonNode step : metrics(run)) {
            if (step.has("validation_loss_before")) {
                losses.put(
                        step.path("step").asLong() - 1,
                        step.path("validation_loss_before").asDouble());
            }
            if (step.has("validation_loss")) {
                losses.put(
                        step.path("step").asLong(), step.path("validation_loss").asDouble());
            }
        }
        return losses;
    }

    private static List<JsonNode> metrics(Path run) throws IOException {
        List<JsonNode> steps = new ArrayList<>();
        for (String line : Files.readAllLines(run.resolve("metrics.jsonl"))) {
            steps.add(JSON.readTree(line));
        }
        return steps;
    }
}
