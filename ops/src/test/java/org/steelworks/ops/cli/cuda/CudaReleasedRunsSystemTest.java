package org.steelworks.ops.cli.cuda;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.ReleasedFolders;

/** Tests backward compatibility by resuming unfinished runs that commit c1eb0f9b wrote on an emulated GPU. */
@Tag("cuda")
@Tag("stand-in")
@Timeout(900)
class CudaReleasedRunsSystemTest {
    private static final Path ROOT = Path.of("/tmp/steelworks-released-gpu");
    /**
     * For LoRA, the fp32 summation order differs from the CPU's, which changes the loss by about 1e-6. GRPO samples
     * different tokens in bf16, but its loss is only 0.001 times their entropy.
     */
    private static final double TOLERANCE = 1e-4;

    private ReleasedFolders folders;

    @BeforeEach
    void extractFolders() throws IOException {
        folders = ReleasedFolders.extract("gpu.zip", ROOT);
    }

    @AfterEach
    void remove() throws IOException {
        folders.close();
    }

    @ParameterizedTest
    @CsvSource({"lora, 40", "grpo, 20"})
    void shouldVerifyExportAndResumeInANewChapter(String name, int steps) throws IOException {
        Path run = ROOT.resolve(name);
        String ledger = Files.readString(run.resolve("ledger.jsonl"));
        List<String> metricsBefore = Files.readAllLines(run.resolve("metrics.jsonl"));
        runSuccessfully("checkpoint", "verify", run);
        assertThat(runSuccessfully("checkpoint", "hash", run))
                .contains(ReleasedFolders.columns("gpu-states.txt", name)[1]);
        runSuccessfully("export", run, "--out", ROOT.resolve("exported"));

        // The archived runs used one thread, so using two changes the fingerprint even if the kernels are unchanged.
        runSuccessfully("train", recipe(name), "--dir", run, "--workers=1", "--threads=2", "--resume", "--new-chapter");

        Chapter chapter = StepLedgerReader.chapter(new DirectoryStore(run), "");
        assertThat(chapter.number()).isEqualTo(2);
        assertThat(chapter.step()).isEqualTo(metricsBefore.size());
        assertThat(Files.readString(run.resolve("ledger.jsonl"))).startsWith(ledger);
        List<String> metricsAfter = Files.readAllLines(run.resolve("metrics.jsonl"));
        assertThat(metricsAfter).hasSize(steps).containsSequence(metricsBefore);
        assertThat(new ObjectMapper()
                        .readTree(metricsAfter.get(steps - 1))
                        .required("loss")
                        .asDouble())
                .as("the last loss, which the release computed on a CPU")
                .isCloseTo(Double.parseDouble(ReleasedFolders.columns("lora-ends.txt", name)[3]), within(TOLERANCE));
    }

    private static Path recipe(String name) {
        return ROOT.resolve("work/" + name + ".yaml");
    }

    private static String runSuccessfully(Object... arguments) {
        CliRun run = CliRun.of(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }
}
