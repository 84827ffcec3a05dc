package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.PrintWriter;
import java.util.concurrent.TimeUnit;
import org.steelworks.ops.cli.console.CommandFailure;
import org.steelworks.ops.cli.console.FittedLine;
import org.steelworks.ops.cli.console.StatusLine;

/**
 * Changes the data of a cluster job and waits for the result. There is no timeout, because reading shards can be slow.
 */
public record ChangeFollower(ApiClient client, StatusLine status, PrintWriter notes) {
    private static final long LOOK_AGAIN_MS = 500;
    private static final long MINUTE = 60;

    /**
     * Requests the change, and polls until it completes.
     *
     * @param what {@code data} or {@code mixture}
     * @return the result of the change
     */
    public JsonNode change(String id, String what, ObjectNode body) throws InterruptedException {
        JsonNode change = client.changeData(id, what, body);
        if (!change.has("place")) {
            return change;
        }
        String place = change.path("place").asText();
        Outage outage = new Outage(notes, "the cluster continues to apply the change");
        while (change.path("state").asText().equals("working")) {
            long seconds = change.path("seconds").asLong();
            status.show(() -> new FittedLine()
                    .add("  job " + id + " reads its shards")
                    .add(String.format("%d:%02d so far", seconds / MINUTE, seconds % MINUTE)));
            try {
                TimeUnit.MILLISECONDS.sleep(LOOK_AGAIN_MS);
                change = client.at(place);
                outage.over();
            } catch (CommandFailure failure) {
                outage.lost(failure);
            }
        }
        if (change.path("state").asText().equals("refused")) {
            JsonNode problem = change.path("problem");
            throw client.refused(problem.path("status").asInt(), problem);
        }
        return change.path("result");
    }
}
