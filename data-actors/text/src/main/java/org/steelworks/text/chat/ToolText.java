package org.steelworks.text.chat;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.ObjectWriter;
import java.io.UncheckedIOException;

/** Tools as plain message text, for chat templates that have no format for them. Fine-tuning and serving share this format. */
final class ToolText {
    static final String OPEN = "# Tools\n\n<tools>\n";
    static final String CLOSE =
            "</tools>\n\nTo use one, write:\n<tool_call>\n{\"name\": …, \"arguments\": {…}}\n</tool_call>";

    /** Writes JSON with the same spacing as a template's {@code tojson}. */
    private static final ObjectWriter JSON = new ObjectMapper()
            .writer(new DefaultPrettyPrinter(Separators.createDefaultInstance()
                            .withObjectFieldValueSpacing(Separators.Spacing.AFTER)
                            .withObjectEntrySpacing(Separators.Spacing.AFTER)
                            .withArrayValueSpacing(Separators.Spacing.AFTER)
                            .withObjectEmptySeparator("")
                            .withArrayEmptySeparator(""))
                    .withObjectIndenter(null)
                    .withArrayIndenter(null));

    private ToolText() {}

    /** Writes a value as a template's {@code tojson} does. */
    static String json(JsonNode value) {
        try {
            return JSON.writeValueAsString(value);
        } catch (JsonProcessingException e) {
            throw new UncheckedIOException(e);
        }
    }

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
        StringBuilder text = new StringBuilder(OPEN);
        if (tools.isArray()) {
            tools.forEach(tool -> text.append(tool).append('\n'));
        } else {
            text.append(tools.isTextual() ? tools.textValue() : tools).append('\n');
        }
        return text.append(CLOSE).toString();
    }
}
