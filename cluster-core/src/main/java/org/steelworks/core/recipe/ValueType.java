package org.steelworks.core.recipe;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.steelworks.core.hub.HubName;
import org.steelworks.core.hub.HubPart;
import org.steelworks.core.recipe.YamlValue.Place;
import org.steelworks.core.recipe.YamlValue.Scalar;
import org.steelworks.core.spec.ClusterSpec;
import org.steelworks.core.spec.DataSpec.ShardSource;
import org.steelworks.core.spec.ExamplesSpec.Learn;
import org.steelworks.core.spec.ExamplesSpec.Source;
import org.steelworks.core.spec.Keyed;
import org.steelworks.core.spec.PrepareSpec;

/** What a key accepts: reads a value, says what is allowed, writes a value back, describes itself as JSON Schema. */
sealed interface ValueType {
    JsonNodeFactory JSON = JsonNodeFactory.instance;

    /** Reads a value; relative paths are resolved against {@code folder}. */
    Object read(YamlValue value, Path folder) throws WrongValue;

    /** Completes the sentence "it must be …". */
    String allowed();

    /** The value as YAML that {@link #read} takes back. */
    default String write(Object value) {
        return String.valueOf(value);
    }

    ObjectNode schema();

    /** A value that its key does not take; the message completes "the value …". */
    final class WrongValue extends Exception {
        private final transient Place place;

        WrongValue(Place place, String message) {
            super(message);
            this.place = place;
        }

        Place place() {
            return place;
        }
    }

    private static String scalar(YamlValue value) throws WrongValue {
        if (value instanceof Scalar scalar && scalar.text() != null) {
            return scalar.text();
        }
        throw new WrongValue(value.place(), "is " + value.described());
    }

    private static String quoted(String text) {
        return JSON.textNode(text).toString();
    }

    private static ObjectNode typed(String type) {
        return JSON.objectNode().put("type", type);
    }

    private static ObjectNode text(boolean nullable) {
        return nullable
                ? JSON.objectNode().set("type", JSON.arrayNode().add("string").add("null"))
                : typed("string");
    }

    private static ObjectNode anyOf(ObjectNode first, ObjectNode second) {
        return JSON.objectNode().set("anyOf", JSON.arrayNode().add(first).add(second));
    }

    private static List<YamlValue> items(YamlValue value) throws WrongValue {
        if (value instanceof YamlValue.Items items) {
            return items.values();
        }
        throw new WrongValue(value.place(), "is " + value.described());
    }
    /** The fields of a list element that names a path. */
    private static Map<String, YamlValue.Field> withPath(YamlValue element) throws WrongValue {
        if (element instanceof YamlValue.Fields entry && entry.fields().containsKey("path")) {
            return entry.fields();
        }
        throw new WrongValue(element.place(), "has the element " + element.described() + " without a path");
    }
    /** The schema of such an element, with its weight. */
    private static ObjectNode weightedPath() {
        ObjectNode entry = typed("object").put("additionalProperties", false);
        entry.putArray("required").add("path");
        ObjectNode properties = entry.putObject("properties").set("path", typed("string"));
        properties.set("weight", Shards.WEIGHT.schema().put("default", Shards.DEFAULT_WEIGHT));
        return entry;
    }

    /** One of a few words. */
    record Choice(List<String> words) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            String text = scalar(value);
            if (words.contains(text)) {
                return text;
            }
            String nearest = NearestName.of(text, words)
                    .map(word -> " (did you mean " + word + "?)")
                    .orElse("");
            throw new WrongValue(value.place(), "is '" + text + "'" + nearest);
        }

        @Override
        public String allowed() {
            return words.size() == 1 ? words.get(0) : "one of " + String.join(", ", words);
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = JSON.objectNode();
            words.forEach(schema.putArray("enum")::add);
            return schema;
        }
    }

    /** A whole number in a range. */
    record Whole(long min, long max) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            String text = scalar(value);
            try {
                long number = Long.parseLong(text.replace("_", ""));
                if (number >= min && number <= max) {
                    return number;
                }
            } catch (NumberFormatException e) {
                throw new WrongValue(value.place(), "is " + value.described() + ", not a whole number");
            }
            throw new WrongValue(value.place(), "is " + text);
        }

        @Override
        public String allowed() {
            if (max == Long.MAX_VALUE || max == Integer.MAX_VALUE) {
                return min == Long.MIN_VALUE ? "a whole number" : "a whole number of at least " + min;
            }
            return "a whole number from " + min + " to " + max;
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = typed("integer");
            if (min != Long.MIN_VALUE) {
                schema.put("minimum", min);
            }
            if (max != Long.MAX_VALUE) {
                schema.put("maximum", max);
            }
            return schema;
        }
    }

    /** A finite number of at least {@code min} and below {@code below}; above {@code min} where that is open. */
    record Decimal(double min, boolean minOpen, double below) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            String text = scalar(value);
            double number;
            try {
                number = new BigDecimal(text.replace("_", "")).doubleValue();
            } catch (NumberFormatException e) {
                throw new WrongValue(value.place(), "is " + value.described() + ", not a number");
            }
            boolean lowEnough = number < below && !Double.isInfinite(number);
            if (lowEnough && (minOpen ? number > min : number >= min)) {
                return number;
            }
            throw new WrongValue(value.place(), "is " + text);
        }

        @Override
        public String allowed() {
            String low = minOpen ? "above " + min : "of at least " + min;
            return "a number " + low + (below == Double.POSITIVE_INFINITY ? "" : " and below " + below);
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = typed("number").put(minOpen ? "exclusiveMinimum" : "minimum", min);
            return below == Double.POSITIVE_INFINITY ? schema : schema.put("exclusiveMaximum", below);
        }
    }

    /** {@code true} or {@code false}. */
    record Switch() implements ValueType {
        /** As YAML has them. */
        private static final Set<String> SPELLINGS = Set.of("true", "True", "TRUE", "false", "False", "FALSE");

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            String text = scalar(value);
            if (SPELLINGS.contains(text)) {
                return Boolean.valueOf(text);
            }
            throw new WrongValue(value.place(), "is '" + text + "'");
        }

        @Override
        public String allowed() {
            return "true or false";
        }

        @Override
        public ObjectNode schema() {
            return typed("boolean");
        }
    }

    /** A path, maybe null; {@code words} are taken as they are. */
    record PathText(boolean nullable, List<String> words) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            if (nullable && value instanceof Scalar scalar && scalar.text() == null) {
                return null;
            }
            String text = scalar(value);
            return words.contains(text) ? text : resolve(text, value.place(), folder);
        }

        static String resolve(String text, Place place, Path folder) throws WrongValue {
            if (text.isBlank() || text.indexOf('\0') >= 0) {
                throw new WrongValue(place, "is not a path");
            }
            return folder.resolve(text).toAbsolutePath().normalize().toString();
        }

        @Override
        public String allowed() {
            String named = words.isEmpty() ? "" : String.join(", ", words) + " or ";
            return named + "a path" + (nullable ? " or null" : "");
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

    /** A path, or else a {@link HubName}, of which {@code part} is needed. */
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

    /** Recipes, each a path or written where it stands; read later, since one depends on those before. */
    record Stages() implements ValueType {
        private static final int MOST = 32;

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            List<YamlValue> stages = value instanceof YamlValue.Items items ? items.values() : List.of();
            if (stages.isEmpty() || stages.size() > MOST) {
                throw new WrongValue(value.place(), "is " + value.described());
            }
            for (YamlValue stage : stages) {
                if (!(stage instanceof YamlValue.Fields || (stage instanceof Scalar path && path.text() != null))) {
                    throw new WrongValue(stage.place(), "has " + stage.described() + " instead of a recipe");
                }
            }
            return stages;
        }

        @Override
        public String allowed() {
            return "a list of 1 to " + MOST + " recipes, each a file or written inline";
        }

        @Override
        public ObjectNode schema() {
            ObjectNode schema = typed("array").put("minItems", 1).put("maxItems", MOST);
            schema.putObject("items")
                    .putArray("anyOf")
                    .add(typed("string"))
                    .addObject()
                    .put("$ref", "#");
            return schema;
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

    /** Any text, or null. */
    record TextOrNull() implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            return value instanceof Scalar scalar && scalar.text() == null ? null : scalar(value);
        }

        @Override
        public String allowed() {
            return "a string or null";
        }

        @Override
        public String write(Object value) {
            return value == null ? "null" : quoted((String) value);
        }

        @Override
        public ObjectNode schema() {
            return text(true);
        }
    }

    /** A list of texts, maybe empty. */
    record Texts() implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            List<String> texts = new ArrayList<>();
            for (YamlValue element : items(value)) {
                texts.add(scalar(element));
            }
            return texts;
        }

        @Override
        public String allowed() {
            return "a list of strings";
        }

        @Override
        public String write(Object value) {
            return Paths.quotedList((List<?>) value);
        }

        @Override
        public ObjectNode schema() {
            return typed("array").set("items", typed("string"));
        }
    }

    /** A list of numbers, maybe empty. */
    record Numbers(ValueType element) implements ValueType {
        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            List<Object> numbers = new ArrayList<>();
            for (YamlValue number : items(value)) {
                numbers.add(element.read(number, folder));
            }
            return numbers;
        }

        @Override
        public String allowed() {
            return "a list, each element " + element.allowed();
        }

        @Override
        public ObjectNode schema() {
            return typed("array").set("items", element.schema());
        }
    }

    /** One name, or a list of at least one. */
    record Names() implements ValueType {
        private static final Texts LIST = new Texts();

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            Object names = value instanceof YamlValue.Scalar ? List.of(scalar(value)) : LIST.read(value, folder);
            if (((List<?>) names).isEmpty()) {
                throw new WrongValue(value.place(), "is an empty list");
            }
            return names;
        }

        @Override
        public String allowed() {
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

    /** A program with its arguments, maybe empty; what names a file in the recipe's folder is that file from anywhere. */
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

    /** Exactly two decay rates. */
    record Betas() implements ValueType {
        private static final Decimal RATE = new Decimal(0, false, 1);

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            if (!(value instanceof YamlValue.Items items) || items.values().size() != 2) {
                throw new WrongValue(value.place(), "is " + value.described());
            }
            return List.of(
                    RATE.read(items.values().get(0), folder),
                    RATE.read(items.values().get(1), folder));
        }

        @Override
        public String allowed() {
            return "two numbers of at least 0 and below 1";
        }

        @Override
        public ObjectNode schema() {
            return typed("array").put("minItems", 2).put("maxItems", 2).set("items", RATE.schema());
        }
    }

    /** Holders per bucket: {@code all} or a number. */
    record Replicas() implements ValueType {
        private static final Whole COUNT = new Whole(1, Integer.MAX_VALUE - 1);

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            return scalar(value).equals("all") ? (long) ClusterSpec.ALL : COUNT.read(value, folder);
        }

        @Override
        public String allowed() {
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

    /** Folders of shards, none of them twice, with their share of the mixture. */
    record Shards(boolean mayBeEmpty) implements ValueType {
        private static final Decimal WEIGHT = new Decimal(0, true, Double.POSITIVE_INFINITY);
        private static final double DEFAULT_WEIGHT = 1.0;

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            List<ShardSource> sources = new ArrayList<>();
            Set<Path> named = new HashSet<>();
            for (YamlValue element : items(value)) {
                ShardSource source = source(element, folder);
                if (!named.add(Path.of(source.path()).normalize())) {
                    throw new WrongValue(element.place(), "names " + source.path() + " twice");
                }
                sources.add(source);
            }
            if (sources.isEmpty() && !mayBeEmpty) {
                throw new WrongValue(value.place(), "is an empty list");
            }
            return sources;
        }

        private static ShardSource source(YamlValue element, Path folder) throws WrongValue {
            Map<String, YamlValue.Field> fields = withPath(element);
            for (var field : fields.entrySet()) {
                if (!Set.of("path", "weight").contains(field.getKey())) {
                    throw new WrongValue(
                            field.getValue().keyPlace(),
                            "has an element with the unknown key '" + field.getKey() + "'");
                }
            }
            YamlValue path = fields.get("path").value();
            YamlValue.Field weight = fields.get("weight");
            return new ShardSource(
                    PathText.resolve(scalar(path), path.place(), folder),
                    weight == null ? DEFAULT_WEIGHT : (double) WEIGHT.read(weight.value(), folder));
        }

        @Override
        public String allowed() {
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
            return (mayBeEmpty ? typed("array") : typed("array").put("minItems", 1)).set("items", weightedPath());
        }
    }

    /** Files and folders of examples, none of them twice; for validation also a share of those for training. */
    record Examples(boolean forValidation) implements ValueType {
        private static final Decimal SHARE = new Decimal(0, true, 0.5);
        private static final Choice LEARN = new Choice(Keyed.keys(Learn.class));

        @Override
        public Object read(YamlValue value, Path folder) throws WrongValue {
            if (forValidation
                    && value instanceof YamlValue.Fields fields
                    && fields.fields().keySet().equals(Set.of("share"))) {
                return SHARE.read(fields.fields().get("share").value(), folder);
            }
            List<Source> sources = new ArrayList<>();
            Set<String> named = new HashSet<>();
            for (YamlValue element : items(value)) {
                Source source = source(element, folder);
                if (!named.add(source.path())) {
                    throw new WrongValue(element.place(), "names " + source.path() + " twice");
                }
                sources.add(source);
            }
            if (sources.isEmpty() && !forValidation) {
                throw new WrongValue(value.place(), "is an empty list");
            }
            boolean concatenated = sources.size() > 1 && sources.stream().noneMatch(Source::hasWeight);
            return concatenated ? sources : Source.weighted(sources);
        }

        private static Source source(YamlValue element, Path folder) throws WrongValue {
            double weight = Source.NO_WEIGHT;
            Learn learn = Learn.ANSWERS;
            String path = "";
            for (var field : withPath(element).entrySet()) {
                YamlValue given = field.getValue().value();
                switch (field.getKey()) {
                    case "path" -> path = PathText.resolve(scalar(given), given.place(), folder);
                    case "weight" -> weight = (double) Shards.WEIGHT.read(given, folder);
                    case "learn" ->
                        learn = Learn.valueOf(
                                LEARN.read(given, folder).toString().toUpperCase(Locale.ROOT));
                    default ->
                        throw new WrongValue(
                                field.getValue().keyPlace(),
                                "has an element with the unknown key '" + field.getKey() + "'");
                }
            }
            return new Source(path, weight, learn);
        }

        @Override
        public String allowed() {
            return "a list of {path: FILE, weight: number above 0, learn: answers, last_answer or all}, each file once"
                    + (forValidation ? ", or {share: S}" : "");
        }

        @Override
        public String write(Object value) {
            if (value instanceof Double share) {
                return "{share: " + share + "}";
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
            ObjectNode entry = weightedPath();
            entry.withObject("/properties/weight").remove("default");
            entry.withObject("/properties").set("learn", LEARN.schema().put("default", Learn.ANSWERS.key()));
            ObjectNode list = typed("array").set("items", entry);
            if (!forValidation) {
                return list.put("minItems", 1);
            }
            ObjectNode share = typed("object").put("additionalProperties", false);
            share.putObject("properties").set("share", SHARE.schema());
            return anyOf(list, share);
        }
    }

    /** The operators of a cleaning run. */
    static ValueType operators() {
        return new PathText(false, PrepareSpec.BUILT_IN);
    }
}
