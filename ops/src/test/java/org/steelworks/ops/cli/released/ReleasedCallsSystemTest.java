package org.steelworks.ops.cli.released;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.recipe.MixtureWeightDefault;
import org.steelworks.core.spec.RunSpec;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.ReleasedFolders;
import org.steelworks.ops.cli.finetune.PromptConsistencyTest;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.history.ForkRequest;
import org.steelworks.ops.run.replay.RecordedRun;

/**
 * Tests backward compatibility with an unfinished SFT run on two data files, written by commit c1eb0f9b. The run must
 * keep its tokenized examples and their order.
 */
@Timeout(900)
class ReleasedCallsSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-calls");
    private static final Path RUN = ROOT.resolve("run");
    private static final Path RECIPE = ROOT.resolve("work/sft.yaml");
    private static final Path TOKENIZED_ROWS_FILE = RUN.resolve("examples/train-2/rows_0000000000.bin");

    /** Another CPU rounds fp32 sums differently, by about 1e-7 each. */
    private static final double CROSS_CPU_TOLERANCE = 1e-3;

    private ReleasedFolders folders;
    private byte[] originalRowBytes;

    @BeforeEach
    void extractFolders() throws IOException {
        folders = ReleasedFolders.extract("calls.zip", ROOT);
        originalRowBytes = Files.readAllBytes(TOKENIZED_ROWS_FILE);
    }

    @AfterEach
    void remove() throws IOException {
        folders.close();
    }

    @Test
    void shouldResumeFromARecipeWithoutMixtureWeights() throws Exception {
        runSuccessfully("train", RECIPE, "--dir", RUN, "--workers", 1, "--port", 0, "--resume", "--new-chapter");

        String[] expectedColumns = ReleasedFolders.columns("calls-ends.txt", "run");
        List<String> metrics = Files.readAllLines(RUN.resolve("metrics.jsonl"));
        assertThat(TOKENIZED_ROWS_FILE).hasBinaryContent(originalRowBytes);
        assertThat(runSuccessfully("data", "show", RUN, "--step", 43)
                        + runSuccessfully("data", "show", RUN, "--step", 44))
                .containsSubsequence("many 4", "few 0", "many 0", "few 1");
        assertThat(new ObjectMapper()
                        .readTree(metrics.get(metrics.size() - 1))
                        .path("loss")
                        .asDouble())
                .isCloseTo(Double.parseDouble(expectedColumns[3]), within(CROSS_CPU_TOLERANCE));
        // Results are bit-identical only on the same CPU model. A different model starts a new chapter.
        if (StepLedgerReader.chapter(new DirectoryStore(RUN), "").number() == 1) {
            assertThat(ReleasedFolders.actualDigests(RUN))
                    .isEqualTo(new ReleasedFolders.RunDigests(expectedColumns[1], expectedColumns[2]));
        }
    }

    @Test
    void shouldReproduceTheLegacyResolvedRecipeForIdempotentResubmission() throws IOException {
        assertThat(Files.readString(RUN.resolve("recipe.resolved.yaml")))
                .endsWith(MixtureWeightDefault.withLegacyDefaults(
                                PromptConsistencyTest.read(RECIPE, List.of("cluster.workers.max=1")))
                        .resolvedYaml());
    }

    @Test
    void shouldDefaultAForksMixtureWeightsToDatasetSizes() throws IOException {
        String files = "data.train=[{path: @/many.jsonl}, {path: @/few.jsonl}]".replace("@", ROOT + "/work");
        try (RecordedRun parent = RecordedRun.open(RUN)) {
            assertThat(new ForkRequest(5, List.of(files), List.of(), 0)
                            .recipe(parent)
                            .training()
                            .fork()
                            .weights())
                    .containsExactly(9.0, 2.0);
        }
    }

    @Test
    void shouldRefuseToRebuildTokenizedRowsFromChangedData() throws IOException {
        Files.delete(RUN.resolve("examples/rows.json"));
        Files.writeString(ROOT.resolve("work/few.jsonl"), "{\"question\": \"a\", \"answer\": \"b\"}");
        RunSpec.Training spec = RecipeOptions.forResume(PromptConsistencyTest.read(RECIPE, List.of()), RUN)
                .training();

        assertThatThrownBy(() -> TuningRun.prepare(spec, RUN)).hasMessageContaining("gives other rows");
        assertThat(TOKENIZED_ROWS_FILE).hasBinaryContent(originalRowBytes);
        assertThat(TuningRun.isPrepared(RUN)).isFalse();
    }

    private static String runSuccessfully(Object... arguments) {
        CliRun result = CliRun.of(arguments);
        assertThat(result.exitCode()).as(result.err()).isZero();
        return result.out();
    }
}
