package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.StatusLine;
import org.steelworks.ops.workflow.text.FittedLine;

/**
 * Changes the data of a cluster job and waits for the result. There is no timeout, because reading shards can be slow.
 */
public record ChangeFollower(ApiClient client, StatusLine status, PrintWriter err) {
    private static final long POLL_INTERVAL_MS = 500;
    private static final long SECONDS_PER_MINUTE = 60;

    /**
     * Requests the change, and polls until it completes.
     *
     * @param resource {@code data} or {@code mixture}
     * @return the result of the change
     */
    public JsonNode change(String id, String resource, ObjectNode body) throws InterruptedException {
        JsonNode change = client.changeData(id, resource, body);
        if (!change.has("place")) {
            return change;
        }
        String statusPath = change.path("place").asText();
        OutageRetry outage = new OutageRetry(err, "the cluster continues to apply the change");
        while (change.path("state").asText().equals("working")) {
            long seconds = change.path("seconds").asLong();
            status.show(() -> new FittedLine()
                    .add("  job " + id + " reads its shards")
                    .add(String.format("%d:%02d so far", seconds / SECONDS_PER_MINUTE, seconds % SECONDS_PER_MINUTE)));
            try {
                TimeUnit.MILLISECONDS.sleep(POLL_INTERVAL_MS);
                change = client.get(statusPath);
                outage.onSuccess();
            } catch (CommandFailure failure) {
                outage.onFailure(failure);
            }
        }
        if (change.path("state").asText().equals("refused")) {
            JsonNode problem = change.path("problem");
            throw client.httpFailure(problem.path("status").asInt(), problem);
        }
        return change.path("result");
    }
}
