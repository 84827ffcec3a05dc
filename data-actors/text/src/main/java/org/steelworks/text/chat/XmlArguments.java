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
 * number from a string of digits. An instance finds the end of streamed arguments.
 */
final class XmlArguments {
    static final String FUNCTION = "<function=";

    private static final String END = "</function>";
    private static final String PARAMETER = "<parameter=";
    private static final String PARAMETER_END = "</parameter>";
    /** Where a value may end. Group 1 is its closing tag, and group 2 the next parameter's name. */
    private static final Pattern BORDER = Pattern.compile("(</parameter>\\s*+)?(?:<parameter=([^<>\\n]++)>|\\z)");

    private static final int MAX_SCHEMAS = 1000;

    private final StringBuilder text;
    /** The index of the first tag, or of the text's end while there is only white space. */
    private int firstTag;

    /** @param text a growing text that now ends with the bracket after the function's name */
    XmlArguments(StringBuilder text) {
        this.text = text;
        this.firstTag = text.length();
    }

    /** Whether the text can still become arguments. It must be asked after each character. */
    boolean arePossible() {
        if (firstTag == text.length() - 1 && Character.isWhitespace(text.charAt(firstTag))) {
            firstTag++;
        }
        String start = text.substring(firstTag, Math.min(text.length(), firstTag + PARAMETER.length()));
        return PARAMETER.startsWith(start) || END.startsWith(start);
    }

    /** Whether the arguments end with the text. A value may contain the closing tag. */
    boolean areComplete() {
        if (!endsAt(text.length(), END)) {
            return false;
        }
        int end = text.length() - END.length();
        while (end > firstTag && Character.isWhitespace(text.charAt(end - 1))) {
            end--;
        }
        return end == firstTag || endsAt(end, PARAMETER_END);
    }

    /** Whether the text ends with the start of another function. */
    boolean areInterrupted() {
        return endsAt(text.length(), FUNCTION);
    }

    private boolean endsAt(int end, String tag) {
        return end - tag.length() >= firstTag && tag.contentEquals(text.subSequence(end - tag.length(), end));
    }

    /**
     * Parses complete arguments. Returns empty if they are malformed. A parameter may lack its closing tag before the
     * next one, and a repeated parameter has its last value.
     *
     * @param schema the function's {@code parameters}
     * @param isConstrained whether the text follows a grammar, which omits no tag
     */
    static Optional<JsonNode> parse(String text, JsonNode schema, boolean isConstrained) {
        String parameters = text.substring(1, text.length() - END.length()).strip();
        ObjectNode arguments = JsonNodeFactory.instance.objectNode();
        Matcher border = BORDER.matcher(parameters);
        if (!border.lookingAt() || border.group(1) != null) {
            return Optional.empty();
        }
        while (border.group(2) != null) {
            String name = border.group(2);
            int start = border.end();
            do {
                if (!border.find()) {
                    return Optional.empty();
                }
            } while (border.group(1) == null && (isConstrained || !startsParameter(parameters, start, border, schema)));
            String value = parameters.substring(start, border.start());
            if (border.group(1) == null && (value.contains(FUNCTION) || value.contains(END))) {
                // The next parameter belongs to another call.
                return Optional.empty();
            }
            arguments.set(name, typed(withoutLineBreaks(value), schemasOf(name, schema)));
        }
        return Optional.of(arguments);
    }

    /**
     * Whether an opening tag within a value starts the next parameter. In the middle of a line, it must name a declared
     * parameter, and either end the line or be in a call that is written without line breaks.
     */
    private static boolean startsParameter(String text, int valueStart, Matcher tag, JsonNode schema) {
        String name = tag.group(2);
        if (name == null) {
            return false;
        }
        return text.charAt(tag.start() - 1) == '\n'
                || ((text.charAt(valueStart) != '\n' || text.startsWith("\n", tag.end()))
                        && withBranches(List.of(schema), schema).stream()
                                .anyMatch(object -> object.path("properties").has(name)));
    }

    /** A value loses one line break on each side, and keeps all other white space. */
    private static String withoutLineBreaks(String value) {
        String rest = value.startsWith("\n") ? value.substring(1) : value;
        return rest.endsWith("\n") ? rest.substring(0, rest.length() - 1) : rest;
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
