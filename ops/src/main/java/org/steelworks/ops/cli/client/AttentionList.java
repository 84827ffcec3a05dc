package org.steelworks.ops.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.PrintWriter;
import java.util.Locale;

/** What needs a person, above everything else that a status shows. */
final class AttentionList {
    private static final String INDENT = " ".repeat(8);

    private AttentionList() {}

    /** Three lines for each: what is wrong, why, and what to do. Nothing where all is well. */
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
