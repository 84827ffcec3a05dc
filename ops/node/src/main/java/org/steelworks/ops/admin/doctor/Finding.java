package org.steelworks.ops.admin.doctor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;

/**
 * The result of one check.
 *
 * @param item the name of the checked item
 * @param description a human-readable description of the result
 * @param advice how to fix the problem, or empty if there is none
 */
public record Finding(String item, State state, String description, String advice) {
    /** The severity of a finding. */
    public enum State {
        OK,
        /** Usable, with a limitation. */
        WARNING,
        /** A requirement is not met. */
        MISSING
    }

    public static Finding ok(String item, String description) {
        return new Finding(item, State.OK, description, "");
    }

    static Finding warning(String item, String description, String advice) {
        return new Finding(item, State.WARNING, description, advice);
    }

    static Finding missing(String item, String description, String advice) {
        return new Finding(item, State.MISSING, description, advice);
    }

    /** Returns the form that {@code --json} prints. */
    public ObjectNode json() {
        return JsonNodeFactory.instance
                .objectNode()
                .put("item", item)
                .put("state", state.name().toLowerCase(Locale.ROOT))
                .put("found", description)
                .put("advice", advice);
    }

    /** The item's name on the console. The JSON output keeps the name that earlier releases printed. */
    public String label() {
        return item.equals("cage") ? "sandbox" : item;
    }
}
