package org.steelworks.core.recipe.type;

import static org.steelworks.core.recipe.type.ValueType.anyOf;
import static org.steelworks.core.recipe.type.ValueType.items;
import static org.steelworks.core.recipe.type.ValueType.quoted;
import static org.steelworks.core.recipe.type.ValueType.scalar;
import static org.steelworks.core.recipe.type.ValueType.schemaOfType;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.recipe.type.PathTypes.PathType;
import org.steelworks.core.recipe.type.ScalarTypes.Choice;
import org.steelworks.core.recipe.type.ScalarTypes.Decimal;
import org.steelworks.core.recipe.type.ValueType.InvalidValueException;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.ExamplesSpec.LossScope;
import org.steelworks.core.spec.ExamplesSpec.Source;
import org.steelworks.core.spec.Keyed;

/** Value types for recipe keys that list datasets with mixture weights. */
public final class SourceTypes {
    private SourceTypes() {}

    /** A list of distinct shard folders with their mixture weights. */
    public record Shards(boolean mayBeEmpty) implements ValueType {
        private static final Decimal WEIGHT = new Decimal(0, true, Double.POSITIVE_INFINITY);
        private static final double DEFAULT_WEIGHT = 1.0;

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (value instanceof YamlValue.Mapping map && map.fields().containsKey("share")) {
                throw new InvalidValueException(
                        value.location(),
                        "is a share, which only fine-tuning takes; steel pack --part splits a corpus for pretraining");
            }
            List<ShardSource> sources = new ArrayList<>();
            Set<Path> seenPaths = new HashSet<>();
            for (YamlValue element : items(value)) {
                ShardSource source = source(element, folder);
                if (!seenPaths.add(Path.of(source.path()).normalize())) {
                    throw new InvalidValueException(element.location(), "names " + source.path() + " twice");
                }
                sources.add(source);
            }
            if (sources.isEmpty() && !mayBeEmpty) {
                throw new InvalidValueException(value.location(), "is an empty list");
            }
            return sources;
        }

        private static ShardSource source(YamlValue element, Path folder) throws InvalidValueException {
            Map<String, YamlValue.Field> fields = requireFieldsWithPath(element);
            for (var field : fields.entrySet()) {
                if (!Set.of("path", "weight").contains(field.getKey())) {
                    throw new InvalidValueException(
                            field.getValue().keyLocation(),
                            "has an element with the unknown key '" + field.getKey() + "'");
                }
            }
            YamlValue path = Objects.requireNonNull(fields.get("path")).value();
            YamlValue.Field weight = fields.get("weight");
            return new ShardSource(
                    PathType.resolve(scalar(path), path.location(), folder),
                    weight == null ? DEFAULT_WEIGHT : (double) WEIGHT.read(weight.value(), folder));
        }

        @Override
        public String describeAllowed() {
            return "a list of {path: FOLDER, weight: number above 0}, each folder once";
        }

        @Override
        public String write(Object value) {
            return ((List<?>) value)
                    .stream()
                            .map(ShardSource.class::cast)
                            .map(source -> "{path: " + quoted(source.path()) + ", weight: " + source.weight() + "}")
                            .collect(Collectors.joining(", ", "[", "]"));
        }

        @Override
        public ObjectNode schema() {
            return (mayBeEmpty ? schemaOfType("array") : schemaOfType("array").put("minItems", 1))
                    .set("items", weightedPathSchema());
        }
    }

    /**
     * A list of distinct example files or folders. A validation set may instead be a fraction of the training examples.
     */
    public record Examples(boolean forValidation) implements ValueType {
        private static final Decimal VALIDATION_FRACTION = new Decimal(0, true, 0.5);
        private static final Choice LEARN = new Choice(Keyed.keys(LossScope.class));

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (forValidation
                    && value instanceof YamlValue.Mapping fields
                    && fields.fields().keySet().equals(Set.of("share"))) {
                return VALIDATION_FRACTION.read(
                        Objects.requireNonNull(fields.fields().get("share")).value(), folder);
            }
            List<Source> sources = new ArrayList<>();
            Set<String> seenPaths = new HashSet<>();
            for (YamlValue element : items(value)) {
                Source source = source(element, folder);
                if (!seenPaths.add(source.path())) {
                    throw new InvalidValueException(element.location(), "names " + source.path() + " twice");
                }
                sources.add(source);
            }
            if (sources.isEmpty() && !forValidation) {
                throw new InvalidValueException(value.location(), "is an empty list");
            }
            boolean concatenated = sources.size() > 1 && sources.stream().noneMatch(Source::hasWeight);
            return concatenated ? sources : Source.withDefaultWeights(sources);
        }

        private static Source source(YamlValue element, Path folder) throws InvalidValueException {
            double weight = Source.NO_WEIGHT;
            LossScope learn = LossScope.ANSWERS;
            String path = "";
            for (var field : requireFieldsWithPath(element).entrySet()) {
                YamlValue fieldValue = field.getValue().value();
                switch (field.getKey()) {
                    case "path" -> path = PathType.resolve(scalar(fieldValue), fieldValue.location(), folder);
                    case "weight" -> weight = (double) Shards.WEIGHT.read(fieldValue, folder);
                    case "learn" ->
                        learn = LossScope.valueOf(
                                LEARN.read(fieldValue, folder).toString().toUpperCase(Locale.ROOT));
                    default ->
                        throw new InvalidValueException(
                                field.getValue().keyLocation(),
                                "has an element with the unknown key '" + field.getKey() + "'");
                }
            }
            return new Source(path, weight, learn);
        }

        @Override
        public String describeAllowed() {
            return "a list of {path: FILE, weight: number above 0, learn: answers, last_answer or all}, each file once"
                    + (forValidation ? ", or {share: S}" : "");
        }

        @Override
        public String write(Object value) {
            if (value instanceof Double fraction) {
                return "{share: " + fraction + "}";
            }
            return ((List<?>) value)
                    .stream()
                            .map(Source.class::cast)
                            .map(source -> "{path: " + quoted(source.path())
                                    + (source.hasWeight() ? ", weight: " + source.weight() : "") + ", learn: "
                                    + source.learn().key() + "}")
                            .collect(Collectors.joining(", ", "[", "]"));
        }

        @Override
        public ObjectNode schema() {
            ObjectNode entry = weightedPathSchema();
            entry.withObject("/properties/weight").remove("default");
            entry.withObject("/properties").set("learn", LEARN.schema().put("default", LossScope.ANSWERS.key()));
            ObjectNode list = schemaOfType("array").set("items", entry);
            if (!forValidation) {
                return list.put("minItems", 1);
            }
            ObjectNode fractionSchema = schemaOfType("object").put("additionalProperties", false);
            fractionSchema.putObject("properties").set("share", VALIDATION_FRACTION.schema());
            return anyOf(list, fractionSchema);
        }
    }

    /** Returns the fields of a list element. Throws if it has no {@code path} field. */
    private static Map<String, YamlValue.Field> requireFieldsWithPath(YamlValue element) throws InvalidValueException {
        if (element instanceof YamlValue.Mapping entry && entry.fields().containsKey("path")) {
            return entry.fields();
        }
        throw new InvalidValueException(
                element.location(), "has the element " + element.describe() + " without a path");
    }

    /** Returns the schema of a list element with a path and a weight. */
    private static ObjectNode weightedPathSchema() {
        ObjectNode entry = schemaOfType("object").put("additionalProperties", false);
        entry.putArray("required").add("path");
        ObjectNode properties = entry.putObject("properties").set("path", schemaOfType("string"));
        properties.set("weight", Shards.WEIGHT.schema().put("default", Shards.DEFAULT_WEIGHT));
        return entry;
    }
}
