package org.steelworks.ops.node.dashboard.job;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.device.Trust;
import org.steelworks.core.job.JobState;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.EventTone;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.node.status.SampleCluster;

class RunEventsTest {
    @TempDir
    Path folder;

    private static String line(long timeMs, String type, String reason) {
        return "{\"time\":" + timeMs + ",\"type\":\"" + type + "\",\"reason\":\"" + reason + "\"}\n";
    }

    @Test
    void shouldListWarningsApartFromRoutineEvents() {
        assertThat(List.of("warning", "input_changed", "kernels", "text_dropped"))
                .allMatch(EventTone::isNotable);
        assertThat(List.of("examples", "planned", "stopping"))
                .map(EventTone::of)
                .containsOnly(EventTone.CALM);
    }

    @Test
    void shouldKeepAnOldVerdictAndListEachEventOnce() throws IOException {
        Path run = Files.createDirectory(folder.resolve("sft-0001"));
        StringBuilder lines = new StringBuilder(line(1, "faulty", "设备") + line(2, "lost", "killed"));
        for (int i = 0; i < 5_000; i++) {
            lines.append(line(10 + i, "audited", "step " + i));
        }
        Files.writeString(run.resolve("events.jsonl"), lines + line(9_000, "lost", "killed"));
        JobView job = new SampleCluster().in(folder).job("sft-0001", JobState.RUNNING, Trust.UNKNOWN);
        RunEvent onBoard =
                new RunEvent(9_001, job.id().value(), "lost", null, null, null, Reason.plain("killed"), null);
        ClusterSnapshot snapshot = new ClusterSnapshot(
                0,
                0,
                List.of(),
                List.of(),
                List.of(job),
                List.of(),
                List.of(onBoard),
                List.of(),
                Map.of(),
                List.of(),
                List.of());

        assertThat(new RunEvents().of(job, snapshot))
                .hasSize(203)
                .filteredOn(event -> !event.type().equals("audited"))
                .map(event -> event.timeMs() + " " + event.reason())
                .containsExactly("9001 killed", "2 killed", "1 设备");

        Files.createSymbolicLink(
                run.resolve("events.jsonl"), Files.move(run.resolve("events.jsonl"), folder.resolve("private")));
        assertThat(new RunEvents().of(job, snapshot)).containsExactly(onBoard);
    }
}
