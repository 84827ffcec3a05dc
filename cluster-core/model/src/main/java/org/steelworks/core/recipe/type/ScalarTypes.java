package org.steelworks.core.recipe.type;

import static org.steelworks.core.recipe.type.ValueType.anyOf;
import static org.steelworks.core.recipe.type.ValueType.quoted;
import static org.steelworks.core.recipe.type.ValueType.scalar;
import static org.steelworks.core.recipe.type.ValueType.schemaOfType;
import static org.steelworks.core.recipe.type.ValueType.text;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.recipe.type.ValueType.InvalidValueException;
import org.steelworks.core.recipe.yaml.YamlValue;
import org.steelworks.core.recipe.yaml.YamlValue.Scalar;
import org.steelworks.core.spec.ClusterSpec;

/** Value types for scalar recipe keys. */
public final class ScalarTypes {
    private ScalarTypes() {}

    /** One of a fixed set of strings. */
    public record Choice(List<String> options) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            String text = scalar(value);
            if (options.contains(text)) {
                return text;
            }
            String nearest = NearestName.of(text, options)
                    .map(word -> " (did you mean " + word + "?)")
                    .orElse("");
            throw new InvalidValueException(value.location(), "is '" + text + "'" + nearest);
        }

        @Override
        public String describeAllowed() {
            return options.size() == 1 ? options.get(0) : "one of " + String.join(", ", options);
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = JSON.objectNode();
            options.forEach(schema.putArray("enum")::add);
            return schema;
        }
    }

    /** An integer in an inclusive range. */
    public record IntegerType(long min, long max) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            String text = scalar(value);
            try {
                long number = Long.parseLong(text.replace("_", ""));
                if (number >= min && number <= max) {
                    return number;
                }
            } catch (NumberFormatException e) {
                throw new InvalidValueException(value.location(), "is " + value.describe() + ", not a whole number");
            }
            throw new InvalidValueException(value.location(), "is " + text);
        }

        @Override
        public String describeAllowed() {
            if (max == Long.MAX_VALUE || max == Integer.MAX_VALUE) {
                return min == Long.MIN_VALUE ? "a whole number" : "a whole number of at least " + min;
            }
            return "a whole number from " + min + " to " + max;
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = schemaOfType("integer");
            if (min != Long.MIN_VALUE) {
                schema.put("minimum", min);
            }
            if (max != Long.MAX_VALUE) {
                schema.put("maximum", max);
            }
            return schema;
        }
    }

    /** An integer, or the word {@code auto}, which is read as text. */
    public record IntegerOrAuto(IntegerType number) implements ValueType {
        public static final String AUTO = "auto";

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            return scalar(value).equals(AUTO) ? AUTO : number.read(value, folder);
        }

        @Override
        public String describeAllowed() {
            return "auto or a whole number";
        }

        @Override
        public ObjectNode schema() {
            return anyOf(JSON.objectNode().put("const", AUTO), number.schema());
        }
    }

    /**
     * A finite number from {@code min} to {@code exclusiveMax}, exclusive. {@code min} is also excluded if {@code minExclusive} is
     * set.
     */
    public record Decimal(double min, boolean minExclusive, double exclusiveMax) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            String text = scalar(value);
            double number;
            try {
                number = new BigDecimal(text.replace("_", "")).doubleValue();
            } catch (NumberFormatException e) {
                throw new InvalidValueException(value.location(), "is " + value.describe() + ", not a number");
            }
            boolean lowEnough = number < exclusiveMax && !Double.isInfinite(number);
            if (lowEnough && (minExclusive ? number > min : number >= min)) {
                return number;
            }
            throw new InvalidValueException(value.location(), "is " + text);
        }

        @Override
        public String describeAllowed() {
            String low = minExclusive ? "above " + min : "of at least " + min;
            if (exclusiveMax == Math.nextUp(1.0)) {
                return "a number " + low + " and at most 1.0";
            }
            return "a number " + low + (exclusiveMax == Double.POSITIVE_INFINITY ? "" : " and below " + exclusiveMax);
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = schemaOfType("number").put(minExclusive ? "exclusiveMinimum" : "minimum", min);
            return exclusiveMax == Double.POSITIVE_INFINITY ? schema : schema.put("exclusiveMaximum", exclusiveMax);
        }
    }

    /** {@code true} or {@code false}. */
    public record BooleanType() implements ValueType {
        /** The spellings that YAML accepts. */
        private static final Set<String> SPELLINGS = Set.of("true", "True", "TRUE", "false", "False", "FALSE");

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            String text = scalar(value);
            if (SPELLINGS.contains(text)) {
                return Boolean.valueOf(text);
            }
            throw new InvalidValueException(value.location(), "is '" + text + "'");
        }

        @Override
        public String describeAllowed() {
            return "true or false";
        }

        @Override
        public ObjectNode schema() {
            return schemaOfType("boolean");
        }
    }

    /** Any text, or null. */
    public record TextOrNull() implements ValueType {
        @Override
        public @Nullable Object read(YamlValue value, Path folder) throws InvalidValueException {
            return value instanceof Scalar scalar && scalar.text() == null ? null : scalar(value);
        }

        @Override
        public String describeAllowed() {
            return "a string or null";
        }

        @Override
        public String write(@Nullable Object value) {
            return value == null ? "null" : quoted((String) value);
        }

        @Override
        public ObjectNode schema() {
            return text(true);
        }
    }

    /** A URL, or null. The parser throws an {@link IllegalArgumentException} that completes "the value …". */
    public record UrlOrNull(UnaryOperator<String> parser, String describeAllowed) implements ValueType {
        @Override
        public @Nullable Object read(YamlValue value, Path folder) throws InvalidValueException {
            if (value instanceof Scalar scalar && scalar.text() == null) {
                return null;
            }
            try {
                return parser.apply(scalar(value));
            } catch (IllegalArgumentException e) {
                throw new InvalidValueException(value.location(), e.getMessage());
            }
        }

        @Override
        public String write(@Nullable Object value) {
            return value == null ? "null" : quoted((String) value);
        }

        @Override
        public ObjectNode schema() {
            return text(true);
        }
    }

    /** The number of replicas of each bucket: {@code all} or an integer. */
    public record Replicas() implements ValueType {
        private static final IntegerType COUNT = new IntegerType(1, Integer.MAX_VALUE - 1);

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            return scalar(value).equals("all") ? (long) ClusterSpec.ALL : COUNT.read(value, folder);
        }

        @Override
        public String describeAllowed() {
            return "all or a whole number of at least 1";
        }

        @Override
        public String write(Object value) {
            return (long) value == ClusterSpec.ALL ? "all" : String.valueOf(value);
        }

        @Override
        public ObjectNode schema() {
            return anyOf(JSON.objectNode().put("const", "all"), COUNT.schema());
        }
    }

    /** A number of steps, {@code auto} or {@code off}. */
    public record AuditInterval() implements ValueType {
        private static final IntegerType STEPS = new IntegerType(1, Integer.MAX_VALUE);

        @Override
        public Object read(YamlValue value, Path folder) throws InvalidValueException {
            return switch (scalar(value)) {
                case "auto" -> ClusterSpec.AUDIT_AUTO;
                // YAML 1.1 tools rewrite off as false.
                case "off", "false" -> ClusterSpec.AUDIT_OFF;
                default -> STEPS.read(value, folder);
            };
        }

        @Override
        public String describeAllowed() {
            return "auto, off or a whole number of at least 1";
        }

        @Override
        public String write(Object value) {
            long steps = (long) value;
            return steps == ClusterSpec.AUDIT_AUTO
                    ? "auto"
                    : steps == ClusterSpec.AUDIT_OFF ? "off" : String.valueOf(steps);
        }

        @Override
        public ObjectNode schema() {
            return anyOf(
                    JSON.objectNode()
                            .set("enum", JSON.arrayNode().add("auto").add("off").add(false)),
                    STEPS.schema());
        }
    }
}
