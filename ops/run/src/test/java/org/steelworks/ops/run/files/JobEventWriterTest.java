package org.steelworks.ops.run.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.id.RunId;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.run.machine.RunNotice;
import org.steelworks.ops.run.folder.FolderLock;

class JobEventWriterTest {
    private static final Instant NOW = Instant.parse("2026-03-01T10:00:00Z");
    private static final String NODE_LOST_LINE =
            "{\"time\":\"2026-03-01T10:00:00Z\",\"type\":\"node_lost\",\"generation\":null,\"worker\":\"10.0.0.2:7702\","
                    + "\"step\":null,\"reason\":\"it left\"}";

    @TempDir
    Path dir;

    private static RunObservation event(String type, String node, String reason) {
        return new RunObservation.JobNotice(new RunId("prepare-1"), NOW, type, node, Reason.plain(reason));
    }

    private List<String> lines() throws IOException {
        return Files.readAllLines(dir.resolve("events.jsonl"));
    }

    @Test
    void shouldStoreAllEventsExceptProgress() throws IOException {
        try (JobEventWriter events = JobEventWriter.open(dir, 1)) {
            events.accept(event("node_lost", "10.0.0.2:7702", "it left"));
            assertThat(lines()).containsExactly(NODE_LOST_LINE);
            events.accept(event(RunObservation.JobNotice.PROGRESS, "", "1 of 2 MB"));
        }
        // simulate a partial last line left by a crash
        Files.writeString(dir.resolve("events.jsonl"), NODE_LOST_LINE + "\n{\"time\":");
        try (JobEventWriter events = JobEventWriter.open(dir, 1)) {
            events.accept(event("ended", "", "all done"));
        }

        assertThat(lines()).hasSize(2).startsWith(NODE_LOST_LINE);
        assertThat(lines().get(1)).contains("\"worker\":null", "\"reason\":\"all done\"");
    }

    @Test
    void shouldUseTheSameJsonKeysAsTrainingEvents() throws IOException {
        ObjectMapper json = new ObjectMapper();
        RunNotice notice = RunNotice.of(RunNotice.Type.LOST, 2, "node-1/w0", 5, "it left");

        assertThat(json.readTree(NODE_LOST_LINE).fieldNames())
                .toIterable()
                .containsExactlyElementsOf(() -> StepLines.event(NOW, notice).fieldNames());
    }

    @Test
    void shouldStopWritingWhenFencedByANewerScheduler() throws IOException {
        try (JobEventWriter events = JobEventWriter.open(dir, 3)) {
            events.accept(event("started", "", "cuts the inputs"));
            Files.writeString(dir.resolve(FolderLock.FILE), "%020d%n".formatted(4));
            events.accept(event("ended", "", "all done"));
        }

        assertThat(lines()).singleElement().asString().contains("started");
        assertThatThrownBy(() -> JobEventWriter.open(dir, 3)).hasMessageContaining("a newer one owns the run");
        JobEventWriter.open(dir, 4).close();
    }
}
