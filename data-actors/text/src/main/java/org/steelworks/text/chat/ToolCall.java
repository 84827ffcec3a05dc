package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;

/**
 * An assistant's wish to have a function called.
 *
 * @param arguments usually an object with the values by name
 */
public record ToolCall(String name, JsonNode arguments) {
    private static final String BEGIN = "<tool_call>\n";
    private static final String END = "\n</tool_call>";

    /** The call as the text that an assistant says. */
    public String text() {
        JsonNode call = JsonNodeFactory.instance.objectNode().put("name", name).set("arguments", arguments);
        return BEGIN + call + END;
    }
}
