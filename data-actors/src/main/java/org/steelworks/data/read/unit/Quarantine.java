package org.steelworks.data.read.unit;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.data.document.Reject;

/** Formats the lines of {@code quarantine.jsonl}: the location, reason and an excerpt of each rejected record. */
public final class Quarantine {
    /** The key of the line number, which is relative to the start of the unit until the units are merged. */
    public static final String LINE = "line";

    private Quarantine() {}

    /** Formats one line, without a line break. */
    public static String line(String set, Reject reject) {
        return line(JSON.createObjectNode().put("set", set), reject);
    }

    /** Formats one line for packing, which has no input sets. */
    public static String line(Reject reject) {
        return line(JSON.createObjectNode(), reject);
    }

    private static String line(ObjectNode node, Reject reject) {
        node.put("source", reject.source());
        node.put(LINE, reject.line());
        node.put("reason", reject.reason());
        node.put("excerpt", reject.excerpt());
        return node.toString();
    }
}
