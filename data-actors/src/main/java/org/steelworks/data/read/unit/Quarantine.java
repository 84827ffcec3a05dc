package org.steelworks.data.read.unit;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.data.document.Reject;

/** The lines of {@code quarantine.jsonl}: place, cause and beginning of every record that became no document. */
public final class Quarantine {
    /** Key of the line number, which is counted from the unit's beginning until units are put together. */
    public static final String LINE = "line";

    private Quarantine() {}

    /** One line, without its end. */
    public static String line(String set, Reject reject) {
        return line(JSON.createObjectNode().put("set", set), reject);
    }

    /** The same for packing, which has no input sets. */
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
