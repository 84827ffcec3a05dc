package org.steelworks.core.recipe.yaml;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLParser;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.recipe.yaml.YamlValue.Location;
import org.yaml.snakeyaml.error.MarkedYAMLException;

/**
 * Parses a single YAML document into values with line numbers. Rejects duplicate keys, aliases and nesting beyond
 * {@link #MAX_DEPTH}.
 */
public final class YamlText {
    private static final int MAX_DEPTH = 16;
    private static final YAMLFactory FACTORY = new YAMLFactory();

    private final YAMLParser parser;
    private final IntFunction<Location> locations;
    private final ErrorFactory errors;
    private final boolean dataJuicerMode;

    /** Creates the exception for invalid input. */
    public interface ErrorFactory {
        RuntimeException at(int line, String message, String hint);
    }

    private YamlText(YAMLParser parser, IntFunction<Location> locations, ErrorFactory errors, boolean dataJuicerMode) {
        this.parser = parser;
        this.locations = locations;
        this.errors = errors;
        this.dataJuicerMode = dataJuicerMode;
    }

    /**
     * Parses a run's recipe or an override.
     *
     * @param locations maps a 1-based line number to a location
     * @param errors creates the exception for a text that is invalid or uses unsupported YAML features
     */
    public static YamlValue parse(String text, IntFunction<Location> locations, ErrorFactory errors) {
        return parse(text, locations, errors, false);
    }

    /**
     * Parses a Data-Juicer recipe. A key may be repeated with the same value, as published recipes do. A syntax error is
     * reported on the line where the scanner stopped, not on the line of the last valid token.
     */
    public static YamlValue parseDataJuicer(String text, String file, ErrorFactory errors) {
        return parse(text, line -> new Location(Origin.Kind.FILE, file, line), errors, true);
    }

    private static YamlValue parse(
            String text, IntFunction<Location> locations, ErrorFactory errors, boolean dataJuicerMode) {
        try (YAMLParser parser = FACTORY.createParser(text)) {
            YamlText yaml = new YamlText(parser, locations, errors, dataJuicerMode);
            if (parser.nextToken() == null) {
                return new YamlValue.Mapping(Map.of(), locations.apply(1));
            }
            YamlValue value = yaml.value(0);
            if (parser.nextToken() != null) {
                throw yaml.syntaxError("a second YAML document begins here", "Keep one document in a recipe");
            }
            return value;
        } catch (JsonProcessingException e) {
            int line = e.getLocation() == null ? 1 : Math.max(1, e.getLocation().getLineNr());
            String problem = e.getOriginalMessage().strip().split("\n")[0];
            if (e.getCause() instanceof MarkedYAMLException marked && marked.getProblemMark() != null) {
                checkSpaces(text, marked.getProblemMark().getLine() + 1, errors);
            }
            if (dataJuicerMode
                    && e.getCause() instanceof MarkedYAMLException marked
                    && marked.getProblemMark() != null) {
                line = marked.getProblemMark().getLine() + 1;
                problem = (marked.getContext() == null ? "" : marked.getContext() + ": ") + marked.getProblem();
            }
            throw errors.at(
                    line, "this is not YAML: " + problem, "Check indentation, quotes and brackets around this line");
        } catch (IOException e) {
            throw new UncheckedIOException("reading a text in memory failed", e);
        }
    }

    /**
     * Reports a tab or unusual space as the cause of a syntax error. The parser fails on that character's line or on
     * the next line with content.
     */
    private static void checkSpaces(String text, int errorLine, ErrorFactory errors) {
        List<String> lines = text.lines().limit(errorLine).toList();
        for (int line = lines.size(); line > 0; line--) {
            String content = lines.get(line - 1);
            Optional<String> space = LookalikeSpaces.findInStructure(content);
            if (space.isPresent()) {
                throw errors.at(
                        line, "this line has " + space.get() + " where YAML needs a space", LookalikeSpaces.HINT);
            }
            if (line < lines.size() && !content.isBlank() && !content.strip().startsWith("#")) {
                return;
            }
        }
    }

    private YamlValue value(int depth) throws IOException {
        if (depth > MAX_DEPTH) {
            throw syntaxError("values nest deeper than " + MAX_DEPTH, "A recipe needs four levels at most");
        }
        if (parser.isCurrentAlias()) {
            throw syntaxError("aliases (*" + parser.getText() + ") are not supported", "Write the value itself");
        }
        JsonToken token = parser.currentToken();
        if (token == JsonToken.START_OBJECT) {
            return fields(depth);
        }
        if (token == JsonToken.START_ARRAY) {
            return items(depth);
        }
        String text = token == JsonToken.VALUE_NULL ? null : parser.getText();
        return new YamlValue.Scalar(text, typedValue(token, text), currentLocation());
    }

    private @Nullable Object typedValue(JsonToken token, @Nullable String text) throws IOException {
        try {
            return switch (token) {
                case VALUE_TRUE, VALUE_FALSE -> token == JsonToken.VALUE_TRUE;
                case VALUE_NUMBER_FLOAT -> parser.getDoubleValue();
                case VALUE_NUMBER_INT -> {
                    Number number = parser.getNumberValue();
                    yield number instanceof BigInteger ? number : Long.valueOf(number.longValue());
                }
                default -> text;
            };
        } catch (JsonProcessingException | NumberFormatException e) {
            // A value like ".inf" is also a valid path or name. A caller that needs a number rejects the NaN.
            return Double.NaN;
        }
    }

    private YamlValue fields(int depth) throws IOException {
        Location start = currentLocation();
        Map<String, YamlValue.Field> fields = new LinkedHashMap<>();
        while (parser.nextToken() == JsonToken.FIELD_NAME) {
            String name = parser.currentName();
            Optional<String> space = LookalikeSpaces.findInKey(name);
            if (space.isPresent()) {
                throw syntaxError("this line has " + space.get() + " where YAML needs a space", LookalikeSpaces.HINT);
            }
            Location keyLocation = currentLocation();
            YamlValue.Field first = fields.get(name);
            if (first != null && !dataJuicerMode) {
                throw syntaxError(
                        "the key '" + name + "' is repeated; the first is at " + first.keyLocation(),
                        "Keep one of them");
            }
            parser.nextToken();
            YamlValue value = value(depth + 1);
            if (first != null && !content(first.value()).equals(content(value))) {
                throw errors.at(
                        keyLocation.line(),
                        "key \"" + name + "\" was given on line "
                                + first.value().line() + " with another value",
                        "Keep one of them");
            }
            fields.putIfAbsent(name, new YamlValue.Field(keyLocation, value));
        }
        return new YamlValue.Mapping(fields, start);
    }

    private YamlValue items(int depth) throws IOException {
        Location start = currentLocation();
        List<YamlValue> values = new ArrayList<>();
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            values.add(value(depth + 1));
        }
        return new YamlValue.Sequence(values, start);
    }

    private Location currentLocation() {
        return locations.apply(parser.currentTokenLocation().getLineNr());
    }

    private RuntimeException syntaxError(String message, String hint) {
        return errors.at(parser.currentTokenLocation().getLineNr(), message, hint);
    }

    /** Returns a location-independent value for comparing scalars and lists. */
    private static Object content(YamlValue value) {
        if (value instanceof YamlValue.Sequence items) {
            return items.values().stream().map(YamlText::content).toList();
        }
        return value instanceof YamlValue.Scalar scalar ? Optional.ofNullable(scalar.value()) : new Object();
    }
}
