package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.Locale;

/** Prints the alerts at the top of the status output. */
final class AlertList {
    private static final String INDENT = " ".repeat(8);

    private AlertList() {}

    /** Prints each open alert's message, reason and advice, and then the acknowledged ones. */
    static void print(JsonNode status, PrintWriter out) {
        for (JsonNode alert : status.path("attention")) {
            out.printf(
                    "%-8s%s%n",
                    alert.path("severity").asText().toUpperCase(Locale.ROOT),
                    alert.path("message").asText());
            alert.path("reason").asText().lines().forEach(line -> out.println(INDENT + line));
            out.println(INDENT + "To do: " + alert.path("hint").asText());
            // A cluster of an earlier release gives no id.
            if (alert.has("id")) {
                out.println(INDENT + "Alert " + alert.path("id").asText() + " ("
                        + alert.path("kind").asText() + ")");
            }
            out.println();
        }
        for (JsonNode alert : status.path("acknowledged")) {
            out.printf(
                    "%-8s%s%n%sAlert %s (%s), acknowledged by %s at %s%n%n",
                    "SEEN",
                    alert.path("message").asText(),
                    INDENT,
                    alert.path("id").asText(),
                    alert.path("kind").asText(),
                    ClusterTable.text(alert, "acknowledged_by"),
                    alert.path("acknowledged_at").asText());
        }
    }
}
