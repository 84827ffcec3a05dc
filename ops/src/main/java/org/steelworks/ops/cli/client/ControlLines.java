package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;

/** Prints the leader, the database and the copies of a cluster that has a shared database. */
final class ControlLines {
    private ControlLines() {}

    /** @param status the API's status response. That of an earlier release has no such facts */
    static void print(JsonNode status, PrintWriter out) {
        JsonNode control = status.path("control");
        JsonNode database = control.path("database");
        if (!database.path("url").asText().startsWith("jdbc:postgresql:")) {
            return;
        }
        out.println();
        out.println("Leader: " + ClusterTable.text(control, "leader"));
        out.println("Database: " + ClusterTable.text(database, "url") + ", " + state(database));
        for (JsonNode copy : control.path("copies")) {
            out.println("Copies on " + ClusterTable.text(copy, "node") + ": at most "
                    + (long) Math.ceil(copy.path("behind_seconds").asDouble()) + " s behind"
                    + (copy.hasNonNull("failure") ? ", " + ClusterTable.text(copy, "failure") : ""));
        }
    }

    private static String state(JsonNode database) {
        if (!database.path("accepting").asBoolean()) {
            return "takes no changes";
        }
        return database.hasNonNull("latency_seconds")
                ? "answers in " + Math.round(database.path("latency_seconds").asDouble() * 1000) + " ms"
                : "takes changes";
    }
}
