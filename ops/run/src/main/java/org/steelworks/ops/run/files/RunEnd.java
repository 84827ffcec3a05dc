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
import org.steelworks.ops.run.folder.FileTail;
import org.steelworks.ops.run.folder.FolderLock;
import org.steelworks.ops.run.folder.RunFolder;

/** Determines from a run's folder alone whether the run is still training. Reads only the tails of its files. */
public final class RunEnd {
    private static final int TAIL_BYTES = 1 << 16;

    private RunEnd() {}

    /** Returns a clause on why the run has ended, or empty if it is training or about to. */
    public static Optional<String> reason(Path run, Instant now) throws IOException {
        Instant lastActivity = Instant.EPOCH;
        for (String file : List.of(RunFolder.RECIPE, EventFile.FILE, RecordFiles.METRICS)) {
            if (Files.exists(run.resolve(file))) {
                Instant modified = Files.getLastModifiedTime(run.resolve(file)).toInstant();
                lastActivity = modified.isAfter(lastActivity) ? modified : lastActivity;
            }
        }
        JsonNode last = lastEvent(run);
        Duration idleTime = Duration.between(lastActivity, now);
        // checked only after long inactivity, because the check briefly holds the lock
        boolean alive = idleTime.compareTo(RunEndRule.IDLE_TIMEOUT) >= 0 && FolderLock.isLocked(run);
        return RunEndRule.endReason(
                last.path("type").asText(), ReasonJson.read(last), alive ? Duration.ZERO : idleTime);
    }

    /** Returns the last event, or an empty object. Skips those of a mirror and a report, which may follow the end of the run. */
    public static JsonNode lastEvent(Path run) throws IOException {
        List<String> lines = FileTail.lines(run.resolve(EventFile.FILE), TAIL_BYTES);
        for (int i = lines.size() - 1; i >= 0; i--) {
            try {
                JsonNode event = JSON.readTree(lines.get(i));
                if (event.hasNonNull("type") && !event.path("type").asText().matches("(mirror|report).*")) {
                    return event;
                }
            } catch (JsonProcessingException torn) {
                // a partially written line; the previous one is complete
            }
        }
        return JSON.createObjectNode();
    }
}
