package org.steelworks.ops.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.spec.FeedForwardKind;
import org.steelworks.core.spec.MlpKind;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.spec.TrainSpec;

/**
 * Runs the fine-tuning benchmarks with real processes.
 *
 * <p>{@link TrainBenchSystemTest} is the quick variant, for pretraining.
 */
@Tag("long")
class TuningBenchSystemTest {
    /** The vocabulary is large enough for the quickstart's tokenizer. */
    private static final ModelSpec TINY =
            new BenchModel(16, 1, 2, 16, 1, 1, FeedForwardKind.RAW, MlpKind.RAW, 4096, 512, 1, 1).spec();

    @TempDir
    private Path dir;

    @Test
    void shouldMeasureUnpackedAndPackedSft() throws IOException {
        JsonNode report = new TuningBench(TestLauncher.write(dir, 0), TINY, 1, 1, null, 1, line -> {}).run(dir);

        assertThat(report.at("/steel/learnt_tokens_per_second").asDouble()).isPositive();
        assertThat(report.at("/steel_apart/gain").asDouble()).isPositive();
        assertThat(report.at("/steel_apart/planned_mib").asLong()).isPositive();
    }

    @Test
    void shouldCompareMeasurementsWithThePlannersEstimates() throws IOException {
        RandomModelExport.write(TINY, dir);
        JsonNode report = new ModelTuningBench(
                        TestLauncher.write(dir, 0),
                        dir.resolve("model"),
                        0,
                        0,
                        false,
                        TrainSpec.Precision.FP32,
                        1,
                        1,
                        null,
                        1,
                        line -> {})
                .run(dir);

        assertThat(report.at("/steel/tokens_per_second").asDouble()).isPositive();
        assertThat(report.at("/steel/all_processes_peak_mib").asLong())
                .isGreaterThan(report.at("/steel/peak_mib").asLong());
        assertThat(report.path("plan"))
                .hasSize(3)
                .allMatch(figure -> figure.path("ratio").asDouble() > 0);
    }

    @Test
    void shouldMeasureLoraOnExamplesOfOneLength() throws IOException {
        RandomModelExport.write(TINY, dir);
        JsonNode report = new ModelTuningBench(
                        TestLauncher.write(dir, 0),
                        dir.resolve("model"),
                        2,
                        200,
                        false,
                        TrainSpec.Precision.BF16_MIXED,
                        1,
                        1,
                        null,
                        1,
                        line -> {})
                .run(dir);

        assertThat(report.path("examples_per_step").asInt()).isEqualTo(2);
        assertThat(report.path("tokens_per_step").asInt()).isEqualTo(400);
        assertThat(dir.resolve("sft.yaml")).content().contains("precision: bf16-mixed");
    }

    @Test
    void shouldPackTheChatsOfAStepIntoOneRow() throws IOException {
        RandomModelExport.write(TINY.toBuilder().maxPositions(4096).build(), dir);
        JsonNode report = new ModelTuningBench(
                        TestLauncher.write(dir, 0),
                        dir.resolve("model"),
                        2,
                        0,
                        true,
                        TrainSpec.Precision.FP32,
                        1,
                        2,
                        null,
                        1,
                        line -> {})
                .run(dir);

        List<String> ofBaseline = Files.readAllLines(dir.resolve("rows.jsonl"));
        assertThat(ofBaseline).hasSize(3 * 8).endsWith(ofBaseline.subList(0, 8).toArray(String[]::new));
        assertThat(dir.resolve("packed.yaml"))
                .content()
                .contains("packing: apart", "global_batch: 1\n", "sequence_length: " + report.path("tokens_per_step"));
        assertThat(report.at("/steel/tokens_per_second").asDouble()).isPositive();
    }

    @Test
    void shouldMeasureRolloutsAndGrpoSteps() throws IOException {
        JsonNode report = new RolloutBench(TestLauncher.write(dir, 0), TINY, 1, 2, 4, null, 1, line -> {}).run(dir);

        assertThat(report.at("/steel/processor_ms_per_token").asDouble()).isPositive();
        assertThat(report.at("/grpo_step/seconds").asDouble()).isPositive();
        assertThat(report.at("/grpo_step/planned_seconds").asDouble()).isPositive();
    }
}
