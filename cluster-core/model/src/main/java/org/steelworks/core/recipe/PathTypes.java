package org.steelworks.core.recipe;

import static org.steelworks.core.recipe.ValueType.anyOf;
import static org.steelworks.core.recipe.ValueType.items;
import static org.steelworks.core.recipe.ValueType.quoted;
import static org.steelworks.core.recipe.ValueType.scalar;
import static org.steelworks.core.recipe.ValueType.text;
import static org.steelworks.core.recipe.ValueType.typed;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.ListTypes.Texts;
import org.steelworks.core.recipe.YamlValue.Location;
import org.steelworks.core.recipe.YamlValue.Scalar;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.PrepareSpec;

/** Value types for recipe keys that refer to files, models or programs. */
final class PathTypes {
    private PathTypes() {}

    /** A path, optionally nullable. The keywords in {@code words} are not resolved as paths. */
    record PathText(boolean nullable, List<String> words) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            if (nullable && value instanceof Scalar scalar && scalar.text() == null) {
                return null;
            }
            String text = scalar(value);
            return words.contains(text) ? text : resolve(text, value.place(), folder);
        }

        static String resolve(String text, Location place, Path folder) throws WrongValue {
            if (text.isBlank() || text.indexOf('\0') >= 0) {
                throw new WrongValue(place, "is not a path");
            }
            if (S3Url.isUrl(text)) {
                try {
                    return S3Url.parse(text).toString();
                } catch (IllegalArgumentException e) {
                    throw new WrongValue(place, "is " + e.getMessage());
                }
            }
            return folder.resolve(text).toAbsolutePath().normalize().toString();
        }

        @Override
        public String allowed() {
            String keywordPrefix = words.isEmpty() ? "" : String.join(", ", words) + " or ";
            return keywordPrefix + "a path" + (nullable ? " or null" : "");
        }

        @Override
        public String write(Object value) {
            return value == null ? "null" : quoted((String) value);
        }

        @Override
        public ObjectNode schema() {
            return text(nullable);
        }
    }

    /** A local path or a {@link HubName}. {@code part} is the part of a hub model that is needed. */
    record ModelText(boolean nullable, HubPart part) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            Object path = new PathText(nullable, List.of()).read(value, folder);
            HubName name = path == null
                    ? null
                    : HubName.unlessLocal(scalar(value), folder).orElse(null);
            return name == null ? path : name;
        }

        @Override
        public String allowed() {
            return "a path" + (nullable ? ", a hub name or null" : " or a hub name");
        }

        @Override
        public String write(Object value) {
            return value == null ? "null" : quoted(value.toString());
        }

        @Override
        public ObjectNode schema() {
            return text(nullable);
        }
    }

    /** A list of paths, or a single one; never empty. */
    record Paths() implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            List<YamlValue> values = value instanceof YamlValue.Items items ? items.values() : List.of(value);
            List<String> paths = new ArrayList<>();
            for (YamlValue element : values) {
                paths.add(PathText.resolve(scalar(element), element.place(), folder));
            }
            if (paths.isEmpty()) {
                throw new WrongValue(value.place(), "is an empty list");
            }
            return paths;
        }

        @Override
        public String allowed() {
            return "a path or a list of paths";
        }

        @Override
        public String write(Object value) {
            return quotedList((List<?>) value);
        }

        static String quotedList(List<?> texts) {
            return texts.stream().map(text -> quoted((String) text)).collect(Collectors.joining(", ", "[", "]"));
        }

        @Override
        public ObjectNode schema() {
            return anyOf(typed("string"), typed("array").put("minItems", 1).set("items", typed("string")));
        }
    }

    /**
     * A command line, possibly empty. Arguments that name a file in the recipe's folder are resolved to absolute paths.
     */
    record Command() implements ValueType {
        private static final Texts WORDS = new Texts();

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            List<String> words = new ArrayList<>();
            for (Object word : (List<?>) WORDS.read(value, folder)) {
                String text = (String) word;
                words.add(isFile(text, folder) ? PathText.resolve(text, value.place(), folder) : text);
            }
            return words;
        }

        private static boolean isFile(String text, Path folder) {
            try {
                return !text.isBlank() && Files.isRegularFile(folder.resolve(text));
            } catch (InvalidPathException e) {
                return false;
            }
        }

        @Override
        public String allowed() {
            return "a list of strings: a program and its arguments";
        }

        @Override
        public String write(Object value) {
            return WORDS.write(value);
        }

        @Override
        public ObjectNode schema() {
            return WORDS.schema();
        }
    }

    /** Returns the type of a preprocessing job's operator recipe: a built-in name or a path. */
    static ValueType operators() {
        return new PathText(false, PrepareSpec.BUILT_IN);
    }

    /** A folder in object storage that the job writes to, or null. */
    record StorageUrl() implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            if (value instanceof Scalar scalar && scalar.text() == null) {
                return null;
            }
            String text = scalar(value);
            try {
                return S3Url.parse(text);
            } catch (IllegalArgumentException e) {
                throw new WrongValue(value.place(), S3Url.isUrl(text) ? "is " + e.getMessage() : "is not an S3 URL");
            }
        }

        @Override
        public String allowed() {
            return "s3://BUCKET/PREFIX or null";
        }

        @Override
        public String write(Object value) {
            return value == null ? "null" : quoted(value.toString());
        }

        @Override
        public ObjectNode schema() {
            return text(true);
        }
    }
}
