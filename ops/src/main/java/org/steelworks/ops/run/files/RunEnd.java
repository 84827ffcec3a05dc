package org.steelworks.ops.run.files;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Looks whether a run still trains, for whoever only has its folder. Reads the ends of its files. */
public final class RunEnd {
    private static final int END_BYTES = 1 << 16;

    private RunEnd() {}

    /** Why a run makes no more steps, a clause; empty while it trains, or is about to. */
    public static Optional<String> why(Path run, Instant now) throws IOException {
        Instant heard = Instant.EPOCH;
        for (String file : List.of(RunFolder.RECIPE, EventFile.FILE, RecordFiles.METRICS)) {
            if (Files.exists(run.resolve(file))) {
                Instant written = Files.getLastModifiedTime(run.resolve(file)).toInstant();
                heard = written.isAfter(heard) ? written : heard;
            }
        }
        JsonNode last = lastEvent(run.resolve(EventFile.FILE));
        Duration silence = Duration.between(heard, now);
        // asked only after a long silence, because the question holds the lock for a moment
        boolean alive = silence.compareTo(RunEndRule.SILENCE) >= 0 && FolderLock.isTaken(run);
        return RunEndRule.why(last.path("type").asText(), ReasonJson.read(last), alive ? Duration.ZERO : silence);
    }

    private static JsonNode lastEvent(Path file) throws IOException {
        List<String> lines = FileEnd.lines(file, END_BYTES);
        for (int i = lines.size() - 1; i >= 0; i--) {
            try {
                JsonNode event = JSON.readTree(lines.get(i));
                if (event.hasNonNull("type")) {
                    return event;
                }
            } catch (JsonProcessingException torn) {
                // the line before it is whole
            }
        }
        return JSON.createObjectNode();
    }
}
