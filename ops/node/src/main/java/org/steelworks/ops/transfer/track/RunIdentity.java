package org.steelworks.ops.transfer.track;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Optional;
import org.steelworks.core.digest.Sha256;

/**
 * Identifies a run by the first line of its {@code events.jsonl}, which has a time in nanoseconds. Resumes, standby
 * nodes and mirrors keep that line, and a fork writes its own.
 */
record RunIdentity(String id, long startMs) {
    private static final String EVENTS = "events.jsonl";
    private static final int MAX_EVENT_BYTES = 1 << 16;

    /** Returns empty if the run has not started. */
    static Optional<RunIdentity> of(Path dir) throws IOException {
        Path file = dir.resolve(EVENTS);
        if (!Files.isRegularFile(file)) {
            return Optional.empty();
        }
        try (InputStream in = Files.newInputStream(file)) {
            String[] lines = new String(in.readNBytes(MAX_EVENT_BYTES), StandardCharsets.UTF_8).split("\r?\n", 2);
            if (lines.length < 2) {
                return Optional.empty();
            }
            Instant start = Instant.parse(JSON.readTree(lines[0]).path("time").asText());
            return Optional.of(new RunIdentity(Sha256.of(lines[0]), start.toEpochMilli()));
        } catch (JsonProcessingException | DateTimeParseException e) {
            throw new IOException(file + ": line 1 is not an event with a time: restore the file", e);
        }
    }
}
