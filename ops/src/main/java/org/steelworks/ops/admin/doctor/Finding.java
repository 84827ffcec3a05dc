package org.steelworks.ops.admin.doctor;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Locale;

/**
 * The result of one check.
 *
 * @param item the name of the checked item
 * @param found a human-readable description of the result
 * @param advice how to fix the problem, or empty if there is none
 */
public record Finding(String item, State state, String found, String advice) {
    /** The severity of a finding. */
    public enum State {
        OK,
        /** Usable, with a limitation. */
        WARNING,
        /** A requirement is not met. */
        MISSING
    }

    public static Finding ok(String item, String found) {
        return new Finding(item, State.OK, found, "");
    }

    static Finding warning(String item, String found, String advice) {
        return new Finding(item, State.WARNING, found, advice);
    }

    static Finding missing(String item, String found, String advice) {
        return new Finding(item, State.MISSING, found, advice);
    }

    /** Returns the form that {@code --json} prints. */
    public ObjectNode json() {
        return JsonNodeFactory.instance
                .objectNode()
                .put("item", item)
                .put("state", state.name().toLowerCase(Locale.ROOT))
                .put("found", found)
                .put("advice", advice);
    }

    /** The item's name on the console. The JSON output keeps the name that earlier releases printed. */
    public String label() {
        return item.equals("cage") ? "sandbox" : item;
    }
}
