package org.steelworks.text.chat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Recognizes the parts of a call in one {@link CallFormat}. White space around tags may differ from the template's. */
final class CallSyntax {
    /** @param arguments a JSON object */
    record Call(String name, String arguments) {}

    private static final JsonFactory JSON = new JsonFactory();
    private static final String SPACE = "\\s*+";
    private static final Set<String> METADATA_KEYS = Set.of("name", "id", "type");

    /**
     * Matches the start of the first call, up to and including the first character of its JSON object or
     * arguments. Group 1 is the function name, if that precedes them.
     */
    final Pattern firstCallStart;
    /** Like {@link #firstCallStart}, for a call that directly follows another. */
    final Pattern nextCallStart;
    /** Matches the text after the JSON object of every call. */
    final Pattern terminator;
    /** Matches the text after the last call's terminator. */
    final Pattern closingPattern;
    /** Whether a call is bare JSON without an opening tag. */
    final boolean isBare;

    final CallFormat.Arguments arguments;

    private final boolean isObject;
    private final Map<String, JsonNode> schemas;

    /** @param schemas the {@code parameters} of each callable function, by name */
    CallSyntax(CallFormat format, Map<String, JsonNode> schemas) {
        this.schemas = schemas;
        arguments = format.arguments();
        isObject = format.isJsonObject();
        isBare = format.opening().isEmpty();
        String name = isObject
                ? "()"
                : schemas.keySet().stream().map(Pattern::quote).collect(Collectors.joining("|", "(", ")"))
                        + lenientPattern(format.beforeArguments());
        String head = SPACE + name + SPACE + "\\" + arguments.firstCharacter;
        int terminatorLength = format.terminator().length();
        String opening = lenientPattern(format.opening());
        firstCallStart = Pattern.compile(opening + head);
        nextCallStart = Pattern.compile(
                "(?:" + lenientPattern(format.separator().substring(terminatorLength)) + "|" + opening + ")" + head);
        terminator = Pattern.compile(lenientPattern(format.terminator()));
        closingPattern = Pattern.compile(lenientPattern(format.closing().substring(terminatorLength)));
    }

    private static String lenientPattern(String part) {
        return Stream.of(part, CallFormat.withoutId(part))
                .distinct()
                .map(text -> Stream.of(text.split("\\s+|(?<=[>\\]])"))
                        .filter(word -> !word.isBlank())
                        .map(word -> SPACE + Pattern.quote(word).replace(CallFormat.ID_PLACEHOLDER, "\\E[\\w-]++\\Q"))
                        .collect(Collectors.joining()))
                .collect(Collectors.joining("|", "(?:", ")"));
    }

    /**
     * The call that a JSON object or the arguments describe; empty if it is malformed or names an unknown function.
     *
     * @param name group 1 of {@link #firstCallStart} or {@link #nextCallStart}
     */
    Optional<Call> parse(String name, String text) {
        return switch (arguments) {
            case JSON -> parseJson(name, text);
            case PYTHON -> PythonArguments.parse(text).map(values -> new Call(name, ToolText.json(values)));
            case XML ->
                XmlArguments.parse(text, schemas.get(name)).map(values -> new Call(name, ToolText.json(values)));
        };
    }

    private Optional<Call> parseJson(String name, String json) {
        try {
            Call call = isObject ? parseCallObject(json) : new Call(name, json);
            return schemas.containsKey(call.name()) && isJsonObject(call.arguments())
                    ? Optional.of(call)
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static Call parseCallObject(String json) throws IOException {
        String name = "";
        String arguments = null;
        boolean hasOtherKeys = false;
        try (JsonParser parser = JSON.createParser(json.toCharArray())) {
            parser.nextToken();
            for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
                JsonToken value = parser.nextToken();
                int from = (int) parser.currentTokenLocation().getCharOffset();
                parser.skipChildren();
                if (key.equals("name") && value == JsonToken.VALUE_STRING) {
                    name = parser.getText();
                } else if (!key.equals("arguments") && !key.equals("parameters")) {
                    hasOtherKeys |= !METADATA_KEYS.contains(key);
                } else if (value == JsonToken.START_OBJECT) {
                    arguments =
                            json.substring(from, (int) parser.currentLocation().getCharOffset());
                } else if (value != JsonToken.VALUE_NULL) {
                    arguments = parser.getText();
                }
            }
        }
        // Unknown keys may be misplaced arguments, so reject the call instead of defaulting to an empty object.
        return new Call(name, arguments != null ? arguments : hasOtherKeys ? "" : "{}");
    }

    private static boolean isJsonObject(String text) throws IOException {
        try (JsonParser parser = JSON.createParser(text)) {
            return parser.nextToken() == JsonToken.START_OBJECT
                    && parser.skipChildren().nextToken() == null;
        }
    }
}
