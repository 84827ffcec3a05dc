package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;

/**
 * A function call that an assistant requests.
 *
 * @param arguments usually an object with the values by name
 * @param id what the call's result refers to; empty if the call has no id
 */
public record ToolCall(String name, JsonNode arguments, String id) {
    private static final String BEGIN = "<tool_call>\n";
    private static final String END = "\n</tool_call>";

    /** A call without an id. */
    public ToolCall(String name, JsonNode arguments) {
        this(name, arguments, "");
    }

    /** The call as the text that an assistant says. */
    public String text() {
        JsonNode call = JsonNodeFactory.instance.objectNode().put("name", name).set("arguments", arguments);
        return BEGIN + call + END;
    }
}
