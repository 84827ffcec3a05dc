package org.steelworks.ops.transfer.track;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import org.steelworks.core.job.JobView;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.ops.run.files.ReasonJson;
import org.steelworks.ops.run.files.RunEnd;

/**
 * A run's state in MLflow's terms.
 *
 * @param reason why it ended, or empty
 * @param endMs the end time in epoch milliseconds, or 0 while it is running
 */
public record TrackedState(Status status, String reason, long endMs) {
    public static final TrackedState RUNNING = new TrackedState(Status.RUNNING, "", 0);

    /** The names are those of the REST API. */
    public enum Status {
        RUNNING,
        FINISHED,
        FAILED,
        KILLED
    }

    public static TrackedState of(JobView job) {
        return switch (job.state()) {
            case QUEUED, STARTING, RUNNING, STOPPING -> RUNNING;
            case SUCCEEDED -> new TrackedState(Status.FINISHED, "", job.changedMs());
            case FAILED -> new TrackedState(Status.FAILED, job.reason(), job.changedMs());
            case STOPPED -> new TrackedState(Status.KILLED, job.reason(), job.changedMs());
        };
    }

    /** Reads the state of a run that is not training from its folder. */
    public static TrackedState read(Path dir) throws IOException {
        JsonNode event = RunEnd.lastEvent(dir);
        long endMs =
                event.has("time") ? Instant.parse(event.path("time").asText()).toEpochMilli() : 0;
        Reason reason = ReasonJson.read(event);
        return switch (event.path("type").asText()) {
            case "failed" -> new TrackedState(Status.FAILED, reason.english(), endMs);
            case "ended" ->
                reason.is(ReasonCode.COMPLETED)
                        ? new TrackedState(Status.FINISHED, "", endMs)
                        : new TrackedState(Status.KILLED, reason.english(), endMs);
            default -> new TrackedState(Status.KILLED, "interrupted", endMs);
        };
    }

    public boolean ended() {
        return status != Status.RUNNING;
    }
}
