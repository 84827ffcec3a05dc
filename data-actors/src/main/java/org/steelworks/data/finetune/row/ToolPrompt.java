package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.MappingIterator;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.RecordParser;

/**
 * A system message that defines tools between {@code <tools>} tags.
 *
 * @param tools the definitions
 * @param otherText the message without them, and without the sentences that prescribe the format of calls
 */
record ToolPrompt(ArrayNode tools, String otherText) {
    private static final String OPEN = "<tools>";
    private static final String CLOSE = "</tools>";

    /** Matches a sample call or result. Its JSON has placeholders, and may span lines. */
    private static final Pattern SAMPLE = Pattern.compile("(?s)<(tool_call|tool_response)>\\s*+\\{.{0,500}?</\\1>");

    /** Matches a sentence or the rest of a line, with the white space after it. A colon continues it on the next line. */
    private static final Pattern SENTENCE =
            Pattern.compile("(?s).+?(?:[.!?](?=\\s|\\p{Lu}\\p{Ll}|<tool)|[。！？]|:\\s*+<tool\\w++>|(?=\\n)|\\z)\\s*+");

    private static final Pattern FORMAT = Pattern.compile(
            "</?tool(?:s|_call|_response)>|pydantic model json schema|^(?:# Tools|Here are the available tools:)\\s*+\\z");

    /** Returns empty unless the tags enclose definitions: a list in JSON or Python, or JSON objects in a row. */
    static Optional<ToolPrompt> in(String system) {
        int from = 0;
        for (int close = system.indexOf(CLOSE); close >= 0; close = system.indexOf(CLOSE, from)) {
            int open = system.substring(from, close).lastIndexOf(OPEN);
            ArrayNode tools = definitions(open < 0 ? "" : system.substring(from + open + OPEN.length(), close));
            if (!tools.isEmpty()) {
                return Optional.of(new ToolPrompt(
                        tools,
                        withoutFormat(system.substring(0, from + open).stripTrailing() + "\n"
                                + system.substring(close + CLOSE.length()).stripLeading())));
            }
            from = close + CLOSE.length();
        }
        return Optional.empty();
    }

    /** The names in a definition or a list of them, with or without OpenAI's wrapper. */
    static Set<String> names(JsonNode tools) {
        Set<String> names = new HashSet<>();
        for (JsonNode tool : tools.isArray() ? tools : List.of(tools)) {
            JsonNode parsed = RowValue.of(tool).parsed().node();
            JsonNode name = parsed.path("function").has("name") ? parsed.at("/function/name") : parsed.path("name");
            if (name.isTextual()) {
                names.add(name.textValue());
            }
        }
        return names;
    }

    private static ArrayNode definitions(String text) {
        ArrayNode tools = JsonNodeFactory.instance.arrayNode();
        JsonNode literal = CellLiteral.parse(text.strip());
        if (literal instanceof ArrayNode list) {
            tools.addAll(list);
        } else if (literal != null) {
            tools.add(literal);
        } else {
            try (MappingIterator<JsonNode> values = RecordParser.json()
                    .forType(JsonNode.class)
                    .without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
                    .readValues(text)) {
                tools.addAll(values.readAll());
            } catch (IOException notJson) {
                return tools;
            }
        }
        for (JsonNode tool : tools) {
            if (!tool.isObject() || names(tool).isEmpty()) {
                return tools.arrayNode();
            }
        }
        return tools;
    }

    private static String withoutFormat(String text) {
        StringBuilder kept = new StringBuilder();
        Matcher sentences = SENTENCE.matcher(SAMPLE.matcher(text).replaceAll("<$1>\n"));
        while (sentences.find()) {
            if (!FORMAT.matcher(sentences.group()).find()) {
                kept.append(sentences.group());
            }
        }
        return kept.toString().strip();
    }
}
