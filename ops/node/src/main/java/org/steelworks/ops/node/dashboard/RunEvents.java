package org.steelworks.ops.node.dashboard;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.ops.node.status.ClusterSnapshot;
import org.steelworks.ops.node.status.RunEvent;
import org.steelworks.ops.run.files.ReasonJson;

/**
 * Collects a run's events: recent ones from the status board, and older ones from the tail of its {@code events.jsonl}.
 */
final class RunEvents {
    private static final int TAIL_BYTES = 64 << 10;

    private RunEvents() {}

    /** Returns the events, newest first. Blocks on disk I/O. */
    static List<RunEvent> of(JobView job, ClusterSnapshot snapshot) {
        String id = job.id().value();
        List<RunEvent> events = new ArrayList<>(snapshot.events().stream()
                .filter(event -> id.equals(event.job()))
                .toList());
        long oldest = events.isEmpty()
                ? Long.MAX_VALUE
                : events.get(events.size() - 1).timeMs();
        for (RunEvent earlier : tail(Path.of(job.dir(), "events.jsonl"), id)) {
            if (earlier.timeMs() < oldest) {
                events.add(earlier);
            }
        }
        return events;
    }

    private static List<RunEvent> tail(Path file, String job) {
        if (!Files.isRegularFile(file)) {
            return List.of();
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            long start = Math.max(0, channel.size() - TAIL_BYTES);
            byte[] bytes = Channels.newInputStream(channel.position(start)).readNBytes(TAIL_BYTES);
            String text = new String(bytes, StandardCharsets.UTF_8);
            List<RunEvent> events = new ArrayList<>();
            String[] lines = text.split("\n");
            // The first line is partial if reading began in mid-file, and the last may still be being written.
            int completeLines = text.endsWith("\n") ? lines.length : lines.length - 1;
            for (int i = start > 0 ? 1 : 0; i < completeLines; i++) {
                RunEvent event = parse(lines[i], job);
                if (event != null) {
                    events.add(event);
                }
            }
            Collections.reverse(events);
            return events;
        } catch (IOException e) {
            throw new UncheckedIOException(file + " cannot be read", e);
        }
    }

    /** Parses a line. Returns null for a blank line, and an event with the raw text for a malformed one. */
    private static RunEvent parse(String line, String job) {
        if (line.isBlank()) {
            return null;
        }
        try {
            JsonNode node = JSON.readTree(line);
            return new RunEvent(
                    time(node.path("time")),
                    job,
                    node.path("type").asText("?"),
                    node.path("generation").isIntegralNumber()
                            ? node.path("generation").longValue()
                            : null,
                    node.path("worker").isTextual() ? node.path("worker").textValue() : null,
                    node.path("step").asLong(-1) >= 0 ? (Long) node.path("step").longValue() : null,
                    ReasonJson.read(node),
                    node.path("recovery_seconds").isNumber()
                            ? node.path("recovery_seconds").doubleValue()
                            : null);
        } catch (IOException | DateTimeParseException e) {
            return new RunEvent(0, job, "?", null, null, null, Reason.plain(line), null);
        }
    }

    private static long time(JsonNode time) {
        return time.isNumber() ? time.longValue() : Instant.parse(time.asText()).toEpochMilli();
    }
}
