package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;

/** Tools as plain message text, for chat templates that have no format for them. Fine-tuning and serving share this format. */
final class ToolText {
    private ToolText() {}

    /**
     * Appends the description of the tools to a system message.
     *
     * @param tools usually a JSON array
     */
    static ChatMessage appendTo(ChatMessage system, JsonNode tools) {
        String content = system.content();
        return new ChatMessage(system.role(), content + (content.isEmpty() ? "" : "\n\n") + of(tools));
    }

    /** The description of the tools, and of how to call one. */
    static String of(JsonNode tools) {
        StringBuilder text = new StringBuilder("# Tools\n\n<tools>\n");
        if (tools.isArray()) {
            tools.forEach(tool -> text.append(tool).append('\n'));
        } else {
            text.append(tools.isTextual() ? tools.textValue() : tools).append('\n');
        }
        return text.append(
                        "</tools>\n\nTo use one, write:\n<tool_call>\n{\"name\": …, \"arguments\": {…}}\n</tool_call>")
                .toString();
    }
}
