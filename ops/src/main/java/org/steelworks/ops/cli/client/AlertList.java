package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.Locale;

/** Prints the alerts at the top of the status output. */
final class AlertList {
    private static final String INDENT = " ".repeat(8);

    private AlertList() {}

    /** Prints each alert's message, reason and suggested action. Prints nothing if there are no alerts. */
    static void print(JsonNode status, PrintWriter out) {
        for (JsonNode alert : status.path("attention")) {
            out.printf(
                    "%-8s%s%n",
                    alert.path("severity").asText().toUpperCase(Locale.ROOT),
                    alert.path("message").asText());
            alert.path("reason").asText().lines().forEach(line -> out.println(INDENT + line));
            out.println(INDENT + "To do: " + alert.path("hint").asText());
            out.println();
        }
    }
}
