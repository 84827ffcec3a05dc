package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.JsonNodeType;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.Collections;
import java.util.EnumSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads the arguments of a call such as {@code <function=f><parameter=days>2</parameter></function>}, from the bracket
 * after the function's name to the end. Strings are neither quoted nor escaped, so only the tool's schema tells a
 * number from a string of digits.
 */
final class XmlArguments {
    private static final String END = "</function>";
    private static final String PARAMETER_END = "</parameter>";
    /** A value loses one line break on each side, and keeps all other white space. */
    private static final Pattern PARAMETER = Pattern.compile(
            "\\s*+<parameter=([^<>\\n]++)>\\n?+(.*?)\\n?</parameter>(?=\\s*+(?:<parameter=|\\z))", Pattern.DOTALL);

    private static final int MAX_SCHEMAS = 1000;
    private static final Map<String, JsonNodeType> TYPES = Map.of(
            "string", JsonNodeType.STRING,
            "integer", JsonNodeType.NUMBER,
            "number", JsonNodeType.NUMBER,
            "boolean", JsonNodeType.BOOLEAN,
            "null", JsonNodeType.NULL,
            "array", JsonNodeType.ARRAY,
            "object", JsonNodeType.OBJECT);

    private XmlArguments() {}

    /** Whether the arguments that begin at {@code start} end with the text. A value may contain the closing tag. */
    static boolean areComplete(StringBuilder text, int start) {
        int end = text.length() - END.length();
        if (end <= start || text.indexOf(END, end) < 0) {
            return false;
        }
        String parameters = text.substring(start + 1, end).stripTrailing();
        return !parameters.contains("<parameter=") || parameters.endsWith(PARAMETER_END);
    }

    /**
     * Parses complete arguments. Returns empty if they are malformed.
     *
     * @param schema the function's {@code parameters}
     */
    static Optional<JsonNode> parse(String text, JsonNode schema) {
        String parameters = text.substring(1, text.length() - END.length()).stripTrailing();
        ObjectNode arguments = JsonNodeFactory.instance.objectNode();
        Matcher parameter = PARAMETER.matcher(parameters);
        for (int at = 0; at < parameters.length(); at = parameter.end()) {
            if (!parameter.region(at, parameters.length()).lookingAt()
                    || arguments.has(parameter.group(1))
                    || parameter.group(2).contains("\n<parameter=")) {
                return Optional.empty();
            }
            arguments.set(
                    parameter.group(1),
                    typed(parameter.group(2), schema.path("properties").path(parameter.group(1)), schema));
        }
        return Optional.of(arguments);
    }

    /** A value is a string unless it is a literal of another type that its schema allows. */
    private static JsonNode typed(String text, JsonNode schema, JsonNode root) {
        Set<JsonNodeType> types = EnumSet.noneOf(JsonNodeType.class);
        collectTypes(schema, root, Collections.newSetFromMap(new IdentityHashMap<>()), types);
        return PythonArguments.parseLiteral(text)
                .filter(value -> !value.isTextual())
                .filter(value -> types.contains(value.getNodeType()) || !types.contains(JsonNodeType.STRING))
                .orElseGet(() -> TextNode.valueOf(text));
    }

    private static void collectTypes(JsonNode schema, JsonNode root, Set<JsonNode> seen, Set<JsonNodeType> types) {
        if (seen.size() >= MAX_SCHEMAS || !seen.add(schema)) {
            return;
        }
        JsonNode type = schema.path("type");
        for (JsonNode name : type.isArray() ? type : List.of(type)) {
            Optional.ofNullable(TYPES.get(name.asText())).ifPresent(types::add);
        }
        schema.path("enum").forEach(value -> types.add(value.getNodeType()));
        if (schema.has("const")) {
            types.add(schema.get("const").getNodeType());
        }
        for (String keyword : List.of("anyOf", "oneOf", "allOf")) {
            schema.path(keyword).forEach(branch -> collectTypes(branch, root, seen, types));
        }
        String reference = schema.path("$ref").asText();
        if (reference.startsWith("#/")) {
            collectTypes(root.at(reference.substring(1)), root, seen, types);
        }
    }
}
