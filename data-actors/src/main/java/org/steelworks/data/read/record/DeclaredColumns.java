package org.steelworks.data.read.record;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * What a file's header or metadata says about its columns.
 *
 * @param header the names in a CSV header, which include columns without any value
 * @param classNames the names of each {@code ClassLabel} of the {@code datasets} library, by the column's dotted path
 * @param indexes the columns in which pandas has stored its index
 */
public record DeclaredColumns(List<String> header, Map<String, List<String>> classNames, Set<String> indexes) {
    public static final DeclaredColumns NONE = new DeclaredColumns(List.of(), Map.of(), Set.of());

    /** The value of a {@code ClassLabel} in a row without a label. */
    public static final int NO_LABEL = -1;

    /** @param metadata returns the value of a key in a Parquet or Arrow file's metadata, or null */
    public static DeclaredColumns ofMetadata(UnaryOperator<String> metadata) {
        Map<String, List<String>> classNames = new LinkedHashMap<>();
        parse(metadata.apply("huggingface"))
                .path("info")
                .path("features")
                .properties()
                .forEach(feature -> addClassNames(feature.getKey(), feature.getValue(), classNames));
        return new DeclaredColumns(
                List.of(),
                classNames,
                Set.copyOf(texts(parse(metadata.apply("pandas")).path("index_columns"))));
    }

    private static JsonNode parse(String json) {
        try {
            return RecordParser.json().readTree(Objects.requireNonNullElse(json, "{}"));
        } catch (JsonProcessingException e) {
            // The rows do not depend on the metadata, and any program may write any text there.
            return MissingNode.getInstance();
        }
    }

    private static void addClassNames(String path, JsonNode feature, Map<String, List<String>> classNames) {
        if (feature.path("_type").asText().equals("ClassLabel")) {
            classNames.put(path, texts(feature.path("names")));
        } else if (feature.isArray() || feature.has("_type")) {
            addClassNames(path, feature.isArray() ? feature.path(0) : feature.path("feature"), classNames);
        } else {
            feature.properties()
                    .forEach(member -> addClassNames(path + "." + member.getKey(), member.getValue(), classNames));
        }
    }

    private static List<String> texts(JsonNode list) {
        List<String> texts = new ArrayList<>();
        list.forEach(element -> texts.add(element.asText()));
        return texts;
    }

    /** Keeps the class names of the columns that pass a test. */
    public DeclaredColumns withClassesOf(Predicate<String> columns) {
        Map<String, List<String>> kept = new LinkedHashMap<>(classNames);
        kept.keySet().removeIf(columns.negate());
        return new DeclaredColumns(header, kept, indexes);
    }

    /** Replaces a row's class numbers with their names, and {@link #NO_LABEL} with null. */
    public RawLine withClassNames(RawLine line) {
        JsonNode row = classNames.isEmpty()
                ? null
                : JsonRow.of(line, ReadingRules.CORRECTED).object();
        if (row == null) {
            return line;
        }
        return new RawLine(
                line.number(), line.index(), named("", row).toString().getBytes(StandardCharsets.UTF_8), "", false);
    }

    private JsonNode named(String path, JsonNode value) {
        if (value.isObject()) {
            value.properties()
                    .forEach(member -> member.setValue(
                            named((path.isEmpty() ? "" : path + ".") + member.getKey(), member.getValue())));
        } else if (value instanceof ArrayNode list) {
            for (int i = 0; i < list.size(); i++) {
                list.set(i, named(path, list.get(i)));
            }
        } else if (value.isInt() && classNames.containsKey(path)) {
            List<String> names = classNames.get(path);
            if (value.intValue() == NO_LABEL) {
                return NullNode.getInstance();
            }
            if (value.intValue() >= 0 && value.intValue() < names.size()) {
                return TextNode.valueOf(names.get(value.intValue()));
            }
        }
        return value;
    }
}
