package org.steelworks.core.recipe.type;

import static org.steelworks.core.recipe.type.ValueType.items;
import static org.steelworks.core.recipe.type.ValueType.quoted;
import static org.steelworks.core.recipe.type.ValueType.scalar;
import static org.steelworks.core.recipe.type.ValueType.schemaOfType;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.steelworks.core.recipe.type.ScalarTypes.Decimal;
import org.steelworks.core.recipe.type.ValueType.InvalidValueException;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.recipe.yaml.YamlValue.Scalar;
import org.steelworks.core.spec.FeedbackSpec.Weight;

/** Types of keys that take a list of strings, numbers or recipes. */
public final class ListTypes {
    private ListTypes() {}

    /** A possibly empty list of strings. */
    public record Strings() implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            List<String> texts = new ArrayList<>();
            for (YamlValue element : items(value)) {
                texts.add(scalar(element));
            }
            return texts;
        }

        @Override
        public String describeAllowed() {
            return "a list of strings";
        }

        @Override
        public String write(Object value) {
            return ((List<?>) value)
                    .stream().map(text -> quoted((String) text)).collect(Collectors.joining(", ", "[", "]"));
        }

        @Override
        public ObjectNode schema() {
            return schemaOfType("array").set("items", schemaOfType("string"));
        }
    }

    /** A possibly empty list of numbers. */
    public record Numbers(ValueType element) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            List<Object> numbers = new ArrayList<>();
            for (YamlValue number : items(value)) {
                numbers.add(element.read(number, folder));
            }
            return numbers;
        }

        @Override
        public String describeAllowed() {
            return "a list, each element " + element.describeAllowed();
        }

        @Override
        public ObjectNode schema() {
            return schemaOfType("array").set("items", element.schema());
        }
    }

    /** One name, or a list of at least one. */
    public record Names() implements ValueType {
        private static final Strings LIST = new Strings();

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            Object names = value instanceof YamlValue.Scalar ? List.of(scalar(value)) : LIST.read(value, folder);
            if (((List<?>) names).isEmpty()) {
                throw new InvalidValueException(value.location(), "is an empty list");
            }
            return names;
        }

        @Override
        public String describeAllowed() {
            return "a name or a list of names";
        }

        @Override
        public String write(Object value) {
            return LIST.write(value);
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = LIST.schema().put("minItems", 1);
            schema.putArray("type").add("array").add("string");
            return schema;
        }
    }

    /** The optimizer's two beta coefficients. */
    public record Betas() implements ValueType {
        private static final Decimal RATE = new Decimal(0, false, 1);

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (!(value instanceof YamlValue.Sequence items) || items.values().size() != 2) {
                throw new InvalidValueException(value.location(), "is " + value.describe());
            }
            return List.of(
                    RATE.read(items.values().get(0), folder),
                    RATE.read(items.values().get(1), folder));
        }

        @Override
        public String describeAllowed() {
            return "two numbers of at least 0 and below 1";
        }

        @Override
        public ObjectNode schema() {
            return schemaOfType("array").put("minItems", 2).put("maxItems", 2).set("items", RATE.schema());
        }
    }

    /** A list of recipes, each a path or inline. They are parsed later, because each depends on the earlier ones. */
    public record Stages() implements ValueType {
        private static final int MAX_STAGES = 32;

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            List<YamlValue> stages = value instanceof YamlValue.Sequence items ? items.values() : List.of();
            if (stages.isEmpty() || stages.size() > MAX_STAGES) {
                throw new InvalidValueException(value.location(), "is " + value.describe());
            }
            for (YamlValue stage : stages) {
                if (!(stage instanceof YamlValue.Mapping || (stage instanceof Scalar path && path.text() != null))) {
                    throw new InvalidValueException(
                            stage.location(), "has " + stage.describe() + " instead of a recipe");
                }
            }
            return stages;
        }

        @Override
        public String describeAllowed() {
            return "a list of 1 to " + MAX_STAGES + " recipes, each a file or written inline";
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = schemaOfType("array").put("minItems", 1).put("maxItems", MAX_STAGES);
            schema.putObject("items")
                    .putArray("anyOf")
                    .add(schemaOfType("string"))
                    .addObject()
                    .put("$ref", "#");
            return schema;
        }
    }

    /** A map from the names of rewards to their factors. It is read as a list of {@link Weight}s, sorted by name. */
    public record Weights() implements ValueType {
        private static final int MAX_NAMES = 16;
        private static final String NAME = "\\w{1,40}";
        private static final Decimal FACTOR = new Decimal(Double.NEGATIVE_INFINITY, true, Double.POSITIVE_INFINITY);

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (!(value instanceof YamlValue.Mapping map)) {
                throw new InvalidValueException(value.location(), "is " + value.describe());
            }
            if (map.fields().size() > MAX_NAMES) {
                throw new InvalidValueException(
                        value.location(), "has " + map.fields().size() + " names");
            }
            List<Weight> weights = new ArrayList<>();
            for (String name : new TreeSet<>(map.fields().keySet())) {
                YamlValue.Field field = Objects.requireNonNull(map.fields().get(name));
                if (!name.matches(NAME)) {
                    throw new InvalidValueException(field.keyLocation(), "has the name " + ValueType.quoted(name));
                }
                try {
                    weights.add(new Weight(name, (double) FACTOR.read(field.value(), folder)));
                } catch (InvalidValueException e) {
                    throw new InvalidValueException(e.location(), "of " + name + " " + e.getMessage());
                }
            }
            return weights;
        }

        @Override
        public String describeAllowed() {
            return "a map from at most " + MAX_NAMES + " names (1 to 40 ASCII letters, digits or _) to finite numbers";
        }

        @Override
        public String write(Object value) {
            return ((List<?>) value)
                    .stream()
                            .map(Weight.class::cast)
                            .map(weight -> ValueType.quoted(weight.name()) + ": " + weight.factor())
                            .collect(Collectors.joining(", ", "{", "}"));
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = ValueType.schemaOfType("object").put("maxProperties", MAX_NAMES);
            schema.putObject("propertyNames").put("pattern", "^" + NAME + "$");
            return schema.set("additionalProperties", ValueType.schemaOfType("number"));
        }
    }
}
