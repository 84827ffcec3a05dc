package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.Locale;

/** Prints the alerts at the top of the status output. */
final class AttentionList {
    private static final String INDENT = " ".repeat(8);

    private AttentionList() {}

    /** Prints each alert's message, reason and suggested action. Prints nothing if there are no alerts. */
    static void print(JsonNode status, PrintWriter out) {
        for (JsonNode attention : status.path("attention")) {
            out.printf(
                    "%-8s%s%n",
                    attention.path("severity").asText().toUpperCase(Locale.ROOT),
                    attention.path("message").asText());
            attention.path("reason").asText().lines().forEach(line -> out.println(INDENT + line));
            out.println(INDENT + "To do: " + attention.path("hint").asText());
            out.println();
        }
    }
}
