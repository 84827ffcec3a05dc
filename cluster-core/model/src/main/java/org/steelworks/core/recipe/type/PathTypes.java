package org.steelworks.core.recipe.type;

import static org.steelworks.core.recipe.type.ValueType.anyOf;
import static org.steelworks.core.recipe.type.ValueType.items;
import static org.steelworks.core.recipe.type.ValueType.quoted;
import static org.steelworks.core.recipe.type.ValueType.scalar;
import static org.steelworks.core.recipe.type.ValueType.schemaOfType;
import static org.steelworks.core.recipe.type.ValueType.text;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.hub.HubData;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.io.CommandWords;
import org.steelworks.core.recipe.type.ListTypes.Strings;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.recipe.yaml.YamlValue.Location;
import org.steelworks.core.recipe.yaml.YamlValue.Scalar;
import org.steelworks.core.s3.S3Url;
import org.steelworks.core.spec.DistillSpec;
import org.steelworks.core.spec.PrepareSpec;

/** Value types for recipe keys that refer to files, models or programs. */
public final class PathTypes {
    private PathTypes() {}

    /** A path, optionally nullable. The keywords in {@code keywords} are not resolved as paths. */
    public record PathType(boolean nullable, List<String> keywords) implements ValueType {
        @Override
        public @Nullable Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (nullable && value instanceof Scalar scalar && scalar.text() == null) {
                return null;
            }
            String text = scalar(value);
            return keywords.contains(text) ? text : resolve(text, value.location(), folder);
        }

        static String resolve(String text, Location location, Path folder) throws InvalidValueException {
            if (text.isBlank() || text.indexOf('\0') >= 0) {
                throw new InvalidValueException(location, "is not a path");
            }
            if (S3Url.isUrl(text) || HubData.isUrl(text)) {
                try {
                    return S3Url.isUrl(text)
                            ? S3Url.parse(text).toString()
                            : HubData.parse(text).toString();
                } catch (IllegalArgumentException e) {
                    throw new InvalidValueException(location, "is " + e.getMessage());
                }
            }
            return folder.resolve(text).toAbsolutePath().normalize().toString();
        }

        @Override
        public String describeAllowed() {
            String keywordPrefix = keywords.isEmpty() ? "" : String.join(", ", keywords) + " or ";
            return keywordPrefix + "a path" + (nullable ? " or null" : "");
        }

        @Override
        public String write(@Nullable Object value) {
            return value == null ? "null" : quoted((String) value);
        }

        @Override
        public ObjectNode schema() {
            return text(nullable);
        }
    }

    /**
     * A local path or a {@link HubName}.
     *
     * @param part the part of a hub model that is needed
     * @param takesStage whether the value may also be {@code stages.N}, which stays as it is
     */
    public record ModelRefType(boolean nullable, HubPart part, boolean takesStage) implements ValueType {
        public ModelRefType(boolean nullable, HubPart part) {
            this(nullable, part, false);
        }

        public boolean isStage(@Nullable Object value) {
            return takesStage
                    && value instanceof String text
                    && DistillSpec.stageOf(text).isPresent();
        }

        @Override
        public @Nullable Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (value instanceof Scalar stage && isStage(stage.text())) {
                return stage.text();
            }
            Object path = new PathType(nullable, List.of()).read(value, folder);
            HubName name = path == null
                    ? null
                    : HubName.parseUnlessLocal(scalar(value), folder).orElse(null);
            return name == null ? path : name;
        }

        @Override
        public String describeAllowed() {
            return "a path" + (nullable ? ", a hub name or null" : " or a hub name");
        }

        @Override
        public String write(@Nullable Object value) {
            return value == null ? "null" : quoted(value.toString());
        }

        @Override
        public ObjectNode schema() {
            return text(nullable);
        }
    }

    /** A list of paths, or a single one; never empty. */
    public record Paths(boolean mayBeEmpty) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            List<YamlValue> values = value instanceof YamlValue.Sequence items ? items.values() : List.of(value);
            List<String> paths = new ArrayList<>();
            for (YamlValue element : values) {
                paths.add(PathType.resolve(scalar(element), element.location(), folder));
            }
            if (paths.isEmpty() && !mayBeEmpty) {
                throw new InvalidValueException(value.location(), "is an empty list");
            }
            return paths;
        }

        @Override
        public String describeAllowed() {
            return "a path or a list of paths";
        }

        @Override
        public String write(Object value) {
            return new Strings().write(value);
        }

        @Override
        public ObjectNode schema() {
            return anyOf(
                    schemaOfType("string"),
                    schemaOfType("array").put("minItems", mayBeEmpty ? 0 : 1).set("items", schemaOfType("string")));
        }
    }

    /**
     * A command line, possibly empty. Arguments that name a file in the recipe's folder are resolved to absolute paths.
     */
    public record Command() implements ValueType {
        private static final Strings ARGUMENTS_TYPE = new Strings();

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            List<String> arguments = new ArrayList<>();
            for (Object argument : (List<?>) ARGUMENTS_TYPE.read(value, folder)) {
                String text = (String) argument;
                arguments.add(
                        CommandWords.file(text, folder).isPresent()
                                ? PathType.resolve(text, value.location(), folder)
                                : text);
            }
            return arguments;
        }

        @Override
        public String describeAllowed() {
            return "a list of strings: a program and its arguments";
        }

        @Override
        public String write(Object value) {
            return ARGUMENTS_TYPE.write(value);
        }

        @Override
        public ObjectNode schema() {
            return ARGUMENTS_TYPE.schema();
        }
    }

    /** Returns the type of a preprocessing job's operator recipe: a built-in name or a path. */
    public static ValueType operators() {
        return new PathType(false, PrepareSpec.BUILT_IN);
    }

    /** A folder in object storage that the job writes to, or null. */
    public record StorageUrl() implements ValueType {
        @Override
        public @Nullable Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (value instanceof Scalar scalar && scalar.text() == null) {
                return null;
            }
            String text = scalar(value);
            try {
                return S3Url.parse(text);
            } catch (IllegalArgumentException e) {
                throw new InvalidValueException(
                        value.location(), S3Url.isUrl(text) ? "is " + e.getMessage() : "is not an S3 URL");
            }
        }

        @Override
        public String describeAllowed() {
            return "s3://BUCKET/PREFIX or null";
        }

        @Override
        public String write(@Nullable Object value) {
            return value == null ? "null" : quoted(value.toString());
        }

        @Override
        public ObjectNode schema() {
            return text(true);
        }
    }
}
