package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;

/**
 * A function call that an assistant requests.
 *
 * @param arguments usually an object of named values
 * @param id the ID that links the call to its result, or empty
 */
public record ToolCall(String name, JsonNode arguments, String id) {
    static final String BEGIN = "<tool_call>\n";
    static final String END = "\n</tool_call>";

    /** A call without an id. */
    public ToolCall(String name, JsonNode arguments) {
        this(name, arguments, "");
    }

    /** Formats the call as assistant message text. */
    public String text() {
        return BEGIN + json() + END;
    }

    JsonNode json() {
        return JsonNodeFactory.instance.objectNode().put("name", name).set("arguments", arguments);
    }
}
