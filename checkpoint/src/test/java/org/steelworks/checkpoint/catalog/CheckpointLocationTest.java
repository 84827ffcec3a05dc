package org.steelworks.checkpoint.catalog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.ledger.StepLedgerFile;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.checkpoint.testkit.SampleState;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Chapter;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.ledger.StepRecord;

class CheckpointLocationTest {
    @TempDir
    Path runDir;

    @BeforeEach
    void saveTwoCheckpoints() throws IOException {
        DirectoryStore store = new DirectoryStore(runDir.resolve("checkpoints"));
        CheckpointPublisher publisher = new CheckpointPublisher(store, 5);
        for (long step : new long[] {10, 20}) {
            publisher.publish(
                    SampleState.metadata(step, SampleState.TINY),
                    SampleState.write(store, step, SampleState.TINY, List.of("a/w0")));
        }
    }

    private static long step(Path path) throws IOException {
        return CheckpointLocation.find(path).checkpoint().manifest().facts().step();
    }

    @Test
    void shouldResolveARunACheckpointsFolderOrACheckpoint() throws IOException {
        assertThat(step(runDir)).isEqualTo(20);
        assertThat(step(runDir.resolve("checkpoints"))).isEqualTo(20);
        assertThat(step(runDir.resolve("checkpoints/step-00000010"))).isEqualTo(10);
        assertThat(CheckpointLocation.catalog(runDir).list()).hasSize(2);
    }

    @Test
    void shouldSkipAndReportADamagedCheckpoint() throws IOException {
        Path file = runDir.resolve("checkpoints/step-00000020/buckets-a-w0.safetensors");
        byte[] bytes = Files.readAllBytes(file);
        bytes[bytes.length - 1] ^= 1;
        Files.write(file, bytes);

        CheckpointLocation.SearchResult result = CheckpointLocation.find(runDir);

        assertThat(result.checkpoint().manifest().facts().step()).isEqualTo(10);
        assertThat(result.skipMessages())
                .singleElement()
                .asString()
                .contains("step 20 was skipped")
                .contains("v.4");
        assertThatThrownBy(() -> CheckpointLocation.find(runDir.resolve("checkpoints/step-00000020")))
                .hasMessageContaining("damaged");
    }

    @Test
    void shouldSkipCheckpointsSupersededByALaterChapter() throws IOException {
        Chapter second = Chapter.first(SampleState.FINGERPRINT).next(10, new Fingerprint(Map.of("threads", "7")));
        try (StepLedgerFile ledger = StepLedgerFile.open(new DirectoryStore(runDir), "")) {
            for (long s = 1; s <= 20; s++) {
                ledger.record(new StepRecord(s, StepRecord.Outcome.APPLIED, new Digest128(s, s), null, s, s + 1, null));
            }
            assertThat(step(runDir)).isEqualTo(20);
            ledger.begin(second);
        }

        CheckpointLocation.SearchResult result = CheckpointLocation.find(runDir);

        assertThat(result.checkpoint().manifest().facts().step()).isEqualTo(10);
        assertThat(result.skipMessages())
                .containsExactly("step 20 was skipped: chapter 2 began after step 10 and superseded it");
        assertThat(StepLedgerReader.chapter(new DirectoryStore(runDir), "")).isEqualTo(second);
    }

    @Test
    void shouldReportAMissingCheckpoint() throws IOException {
        Path empty = Files.createDirectory(runDir.resolve("empty"));

        assertThatThrownBy(() -> CheckpointLocation.find(empty))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("holds no checkpoint");
        assertThatThrownBy(() -> CheckpointLocation.find(runDir.resolve("nowhere")))
                .isInstanceOf(NoSuchFileException.class)
                .hasMessageContaining("is not a folder");
    }

    @Test
    void shouldSummariseACheckpointAsJson() throws IOException {
        ObjectNode summary =
                CheckpointSummary.of(CheckpointLocation.find(runDir).checkpoint());

        assertThat(summary.path("step").asLong()).isEqualTo(20);
        assertThat(summary.path("applied_steps").asLong()).isEqualTo(18);
        assertThat(summary.path("parameters").asLong()).isEqualTo(488);
        assertThat(summary.path("buckets").asInt()).isEqualTo(5);
        assertThat(summary.path("model").path("hidden_size").asInt()).isEqualTo(8);
        assertThat(summary.path("data_state")
                        .path("ledger")
                        .path("segments")
                        .path(0)
                        .asText())
                .isEqualTo("中");
        assertThat(summary.path("files").path(0).path("name").asText()).isEqualTo("buckets-a-w0.safetensors");
    }
}
