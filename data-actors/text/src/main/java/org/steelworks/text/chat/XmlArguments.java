package org.steelworks.text.chat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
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
            arguments.set(parameter.group(1), typed(parameter.group(2), schemasOf(parameter.group(1), schema)));
        }
        return Optional.of(arguments);
    }

    /** A value is a string unless it is a literal of another type that its schema allows. */
    private static JsonNode typed(String text, List<JsonNode> schemas) {
        JsonNode string = TextNode.valueOf(text);
        return new PythonLiteral(text)
                .read()
                .filter(value -> !value.isTextual())
                .filter(value -> namesTypeOf(value, schemas) || !namesTypeOf(string, schemas))
                .orElse(string);
    }

    private static boolean namesTypeOf(JsonNode value, List<JsonNode> schemas) {
        String name = value.getNodeType().name().toLowerCase(Locale.ROOT);
        for (JsonNode schema : schemas) {
            JsonNode types = schema.path("type");
            for (JsonNode type : types.isArray() ? types : List.of(types)) {
                if (type.asText().equals(name) || (type.asText().equals("integer") && value.isIntegralNumber())) {
                    return true;
                }
            }
            for (JsonNode listed : schema.has("const") ? List.of(schema.get("const")) : schema.path("enum")) {
                if (listed.getNodeType() == value.getNodeType()) {
                    return true;
                }
            }
        }
        return false;
    }

    /** All schemas that may describe a parameter. */
    private static List<JsonNode> schemasOf(String parameter, JsonNode root) {
        List<JsonNode> objects = withBranches(List.of(root), root);
        List<JsonNode> named = objects.stream()
                .map(object -> object.path("properties").path(parameter))
                .filter(schema -> !schema.isMissingNode())
                .toList();
        return withBranches(
                named.isEmpty()
                        ? objects.stream()
                                .map(object -> object.path("additionalProperties"))
                                .toList()
                        : named,
                root);
    }

    /** The schemas, and those that they combine or refer to. */
    private static List<JsonNode> withBranches(List<JsonNode> schemas, JsonNode root) {
        Set<JsonNode> found = Collections.newSetFromMap(new IdentityHashMap<>());
        Deque<JsonNode> waiting = new ArrayDeque<>(schemas);
        while (!waiting.isEmpty() && found.size() < MAX_SCHEMAS) {
            JsonNode schema = waiting.remove();
            if (found.add(schema)) {
                List.of("anyOf", "oneOf", "allOf")
                        .forEach(keyword -> schema.path(keyword).forEach(waiting::add));
                String reference = schema.path("$ref").asText();
                if (reference.equals("#") || reference.startsWith("#/")) {
                    waiting.add(root.at(reference.substring(1)));
                }
            }
        }
        return List.copyOf(found);
    }
}
