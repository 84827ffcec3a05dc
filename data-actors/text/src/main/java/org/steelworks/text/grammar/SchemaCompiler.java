package org.steelworks.text.grammar;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;

/**
 * Compiles JSON Schemas to grammars. Every text of a grammar satisfies its schema. The reverse does not hold: for example,
 * properties come in the schema's order. The size limits apply to all schemas of one compiler together, with each {@code $ref}
 * expanded. Not safe for several threads.
 */
public final class SchemaCompiler {
    private static final int MOST_SCHEMAS = 5000;
    private static final int MOST_ENTRIES = 50_000;
    private static final int MOST_CHARACTERS = 250_000;
    private static final int MOST_BRANCHES = 256;
    private static final int DEEPEST = 100;
    private static final Pattern PERCENT_ESCAPE = Pattern.compile("%([0-7]\\p{XDigit})");
    private static final List<String> TYPES =
            List.of("object", "array", "string", "number", "integer", "boolean", "null");

    /** The targets of the references that are being expanded. */
    private final Set<JsonNode> expanding = Collections.newSetFromMap(new IdentityHashMap<>());

    private JsonNode root;
    private int schemas;
    private int entries;
    private int characters;
    private int depth;

    /**
     * The grammar of a schema.
     *
     * @throws RefusedSchema if it is invalid, unsupported, recursive, too large or unsatisfiable
     */
    public Grammar compile(JsonNode schema) {
        return compile(schema, JsonNodeFactory.instance.objectNode());
    }

    /**
     * The grammar of the objects that satisfy a schema.
     *
     * @throws RefusedSchema as {@link #compile}
     */
    public Grammar compileObject(JsonNode schema) {
        if (schema.has("type") && !schema.get("type").asText().equals("object")) {
            throw RefusedSchema.invalid("#/type", "\"object\"");
        }
        return compile(schema, JsonNodeFactory.instance.objectNode().put("type", "object"));
    }

    private Grammar compile(JsonNode schema, ObjectNode also) {
        root = schema;
        expanding.clear();
        expanding.add(schema);
        Grammar grammar = value(Keywords.merged(also, schema, "type", "#"), "#");
        if (grammar.shortest() > MOST_CHARACTERS) {
            throw RefusedSchema.tooLarge("its shortest value has more than " + MOST_CHARACTERS + " bytes");
        }
        return grammar;
    }

    private Grammar value(JsonNode given, String place) {
        if (++schemas > MOST_SCHEMAS) {
            throw RefusedSchema.tooLarge("it has more than " + MOST_SCHEMAS + " subschemas, with each $ref expanded");
        }
        if (depth >= DEEPEST) {
            throw RefusedSchema.tooLarge("it is nested more than " + DEEPEST + " levels deep");
        }
        count(given);
        ObjectNode schema = Keywords.restricting(given, place);
        depth++;
        try {
            if (schema.has("$ref")) {
                return reference(schema, place);
            }
            for (String keyword : List.of("allOf", "anyOf", "oneOf")) {
                if (schema.has(keyword)) {
                    return branches(schema, keyword, place);
                }
            }
            if (schema.has("const") || schema.has("enum")) {
                return listed(schema, place);
            }
            return schema.isEmpty() ? JsonGrammar.VALUE : any(types(schema, place), type -> typed(schema, type, place));
        } finally {
            depth--;
        }
    }

    /** Charges for the entries of a list or an object before they are read. */
    private JsonNode count(JsonNode container) {
        entries += container.size();
        if (entries > MOST_ENTRIES) {
            throw RefusedSchema.tooLarge("it has more than " + MOST_ENTRIES + " keywords, properties and enum values");
        }
        return container;
    }

    private Grammar reference(ObjectNode schema, String place) {
        String reference = schema.remove("$ref").asText();
        JsonNode target = target(reference, place);
        if (!expanding.add(target)) {
            throw RefusedSchema.unsupported(
                    place, "$ref", " in a recursive schema (" + reference + "): write out the levels that you need");
        }
        try {
            return value(Keywords.merged(schema, count(target), "$ref", reference), reference);
        } finally {
            expanding.remove(target);
        }
    }

    private JsonNode target(String reference, String place) {
        if (!reference.equals("#") && !reference.startsWith("#/")) {
            throw RefusedSchema.unsupported(place, "$ref", " outside this schema: use a pointer such as #/$defs/Name");
        }
        charge(reference);
        JsonNode target = root.at(reference.substring(1));
        if (target.isMissingNode()) {
            target = root.at(PERCENT_ESCAPE
                    .matcher(reference.substring(1))
                    .replaceAll(
                            code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 16)))));
        }
        if (target.isMissingNode()) {
            throw RefusedSchema.invalid(place + "/$ref", "a pointer to a part of the schema, unlike " + reference);
        }
        return target;
    }

    private Grammar branches(ObjectNode schema, String keyword, String place) {
        JsonNode branches = schema.remove(keyword);
        if (!branches.isArray() || branches.isEmpty()) {
            throw RefusedSchema.invalid(place + "/" + keyword, "a list of at least one schema");
        }
        if (keyword.equals("allOf") && branches.size() > 1) {
            throw RefusedSchema.unsupported(place, keyword, " with several schemas: merge them");
        }
        if (branches.size() > MOST_BRANCHES) {
            throw RefusedSchema.tooLarge(keyword + " at " + place + " has more than " + MOST_BRANCHES + " schemas");
        }
        Grammar grammar = any(IntStream.range(0, branches.size()).boxed().toList(), i -> {
            String inner = place + "/" + keyword + "/" + i;
            return value(Keywords.merged(schema, count(branches.get(i)), keyword, inner), inner);
        });
        if (keyword.equals("oneOf") && branches.size() > 1 && !areExclusive(branches, place)) {
            throw RefusedSchema.unsupported(
                    place, keyword, " unless its schemas differ in type, in const or in a const property: use anyOf");
        }
        return grammar;
    }

    /** Whether it is evident that no value satisfies two of the branches. */
    private boolean areExclusive(JsonNode branches, String place) {
        List<JsonNode> all = new ArrayList<>();
        branches.forEach(
                branch -> all.add(branch.has("$ref") ? target(branch.get("$ref").asText(), place) : branch));
        if (differ(
                        all,
                        branch -> branch.path("type").isTextual()
                                ? branch.get("type").asText().replace("integer", "number")
                                : null)
                || differ(all, SchemaCompiler::constant)) {
            return true;
        }
        return all.stream().allMatch(branch -> branch.path("type").asText().equals("object"))
                && required(all.get(0), place).stream()
                        .filter(name -> differ(
                                all,
                                branch -> constant(branch.path("properties").path(name))))
                        .anyMatch(name -> all.stream()
                                .allMatch(branch -> required(branch, place).contains(name)));
    }

    private static boolean differ(List<JsonNode> branches, Function<JsonNode, Object> mark) {
        return branches.stream().map(mark).filter(Objects::nonNull).distinct().count() == branches.size();
    }

    /** The only value that a schema lists, if that is a scalar; otherwise null. */
    private static Object constant(JsonNode schema) {
        JsonNode value = schema.path("enum").size() == 1 ? schema.get("enum").get(0) : schema.get("const");
        if (value == null || value.isContainerNode()) {
            return null;
        }
        return value.isNumber() ? Double.valueOf(value.doubleValue() + 0.0) : value;
    }

    /** The choice among the satisfiable options, of which there must be one. */
    private static <T> Grammar any(List<T> options, Function<T, Grammar> compile) {
        List<Grammar> possible = new ArrayList<>();
        RefusedSchema last = null;
        for (T option : options) {
            try {
                possible.add(compile.apply(option));
            } catch (RefusedSchema e) {
                last = unsatisfiableOnly(e);
            }
        }
        if (possible.isEmpty()) {
            throw Objects.requireNonNull(last);
        }
        return Grammar.choice(possible);
    }

    private static RefusedSchema unsatisfiableOnly(RefusedSchema refusal) {
        if (refusal.reason() != RefusedSchema.Reason.UNSATISFIABLE) {
            throw refusal;
        }
        return refusal;
    }

    /** The grammar of a part that may be left out; empty if it is unsatisfiable. */
    private Optional<Grammar> ifSatisfiable(JsonNode schema, String place) {
        try {
            return Optional.of(schema == null ? JsonGrammar.VALUE : value(schema, place));
        } catch (RefusedSchema e) {
            unsatisfiableOnly(e);
            return Optional.empty();
        }
    }

    private Grammar listed(ObjectNode schema, String place) {
        JsonNode constant = schema.remove("const");
        JsonNode values = schema.has("enum")
                ? count(schema.remove("enum"))
                : schema.arrayNode().add(constant);
        if (!values.isArray()) {
            throw RefusedSchema.invalid(place + "/enum", "a list");
        }
        List<String> types = schema.has("type") ? types(schema, place) : TYPES;
        Automaton others = schema.size() > (schema.has("type") ? 1 : 0)
                ? new Automaton(value(schema, place), TokenTrie.NONE)
                : null;
        List<Grammar> options = new ArrayList<>();
        for (JsonNode value : values) {
            Grammar literal = literal(value, place);
            if ((constant == null || constant.equals(value))
                    && hasType(value, types)
                    && (others == null || others.matches(value.toString()))) {
                options.add(literal);
            }
        }
        if (options.isEmpty()) {
            throw RefusedSchema.unsatisfiable(place, "no value of enum or const meets its other keywords");
        }
        return Grammar.choice(options);
    }

    private static boolean hasType(JsonNode value, List<String> types) {
        return types.contains(value.getNodeType().name().toLowerCase(Locale.ROOT))
                || (types.contains("integer") && value.canConvertToExactIntegral());
    }

    private Grammar literal(JsonNode value, String place) {
        String text = value.toString();
        charge(text);
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(text)
                || (value.isDouble() && Double.isInfinite(value.doubleValue()))) {
            throw RefusedSchema.invalid(place, "free of unpaired surrogates and of numbers beyond 1e308");
        }
        return Grammar.literal(text);
    }

    private void charge(String text) {
        characters += text.length();
        if (characters > MOST_CHARACTERS) {
            throw RefusedSchema.tooLarge("its names and values have more than " + MOST_CHARACTERS + " characters");
        }
    }

    /** Without {@code type}, the other keywords imply one. */
    private List<String> types(ObjectNode schema, String place) {
        JsonNode type = schema.get("type");
        if (type == null) {
            if (Keywords.hasAny(schema, Keywords.OBJECTS)) {
                return List.of("object");
            }
            if (Keywords.hasAny(schema, Keywords.ARRAYS)) {
                return List.of("array");
            }
            return List.of(Keywords.hasAny(schema, Keywords.NUMBERS) ? "number" : "string");
        }
        Set<String> types = new LinkedHashSet<>();
        (type.isArray() ? count(type) : List.of(type)).forEach(name -> types.add(name.asText()));
        if (types.isEmpty() || !TYPES.containsAll(types)) {
            throw RefusedSchema.invalid(place + "/type", "one or more of " + String.join(", ", TYPES));
        }
        return List.copyOf(types);
    }

    private Grammar typed(ObjectNode schema, String type, String place) {
        return switch (type) {
            case "object" -> object(schema, place);
            case "array" -> array(schema, place);
            case "string" -> string(schema, place);
            case "boolean" -> JsonGrammar.BOOLEAN;
            case "null" -> JsonGrammar.NULL;
            default -> number(schema, type.equals("integer"), place);
        };
    }

    private Set<String> required(JsonNode schema, String place) {
        JsonNode given = count(schema.path("required"));
        Set<String> names = new LinkedHashSet<>();
        given.forEach(name -> names.add(name.textValue()));
        if (!(given.isArray() || given.isMissingNode()) || names.contains(null)) {
            throw RefusedSchema.invalid(place + "/required", "a list of property names");
        }
        return names;
    }

    private Grammar object(ObjectNode schema, String place) {
        JsonNode properties = count(schema.path("properties"));
        JsonNode additional = schema.get("additionalProperties");
        Set<String> required = required(schema, place);
        if (!properties.isObject() && !properties.isMissingNode()) {
            throw RefusedSchema.invalid(place + "/properties", "an object of schemas");
        }
        if (properties.isEmpty() && required.isEmpty() && (properties.isMissingNode() || additional != null)) {
            return ifSatisfiable(additional, place + "/additionalProperties")
                    .map(JsonGrammar::map)
                    .orElseGet(() -> JsonGrammar.object(List.of()));
        }
        Set<String> names = new LinkedHashSet<>();
        properties.fieldNames().forEachRemaining(names::add);
        names.addAll(required);
        List<JsonGrammar.Member> members = new ArrayList<>();
        for (String name : names) {
            Grammar key = literal(schema.textNode(name), place);
            JsonNode property = properties.has(name) ? properties.get(name) : additional;
            String inner = place + "/properties/" + name;
            if (!required.contains(name)) {
                ifSatisfiable(property, inner)
                        .ifPresent(value -> members.add(new JsonGrammar.Member(key, value, false)));
            } else if (BooleanNode.FALSE.equals(property)) {
                throw RefusedSchema.unsatisfiable(place, "the required property '" + name + "' is not allowed");
            } else {
                members.add(new JsonGrammar.Member(
                        key, value(property == null ? BooleanNode.TRUE : property, inner), true));
            }
        }
        return JsonGrammar.object(members);
    }

    private Grammar array(ObjectNode schema, String place) {
        int least = size(schema, "minItems", 0, place);
        int most = size(schema, "maxItems", Grammar.UNBOUNDED, place);
        JsonNode prefix = schema.path("prefixItems");
        if (!prefix.isArray() && !prefix.isMissingNode()) {
            throw RefusedSchema.invalid(place + "/prefixItems", "a list of schemas");
        }
        List<Grammar> first = new ArrayList<>();
        for (int i = 0; i < Math.min(most, prefix.size()); i++) {
            ifSatisfiable(prefix.get(i), place + "/prefixItems/" + i).ifPresent(first::add);
            most = first.size() > i ? most : i;
        }
        Optional<Grammar> other = ifSatisfiable(schema.get("items"), place + "/items");
        most = other.isPresent() ? most : Math.min(most, first.size());
        if (least > most) {
            throw RefusedSchema.unsatisfiable(place, "minItems is " + least + ", but maxItems and items allow " + most);
        }
        return JsonGrammar.array(first, other.orElse(JsonGrammar.NULL), least, most);
    }

    private static Grammar string(ObjectNode schema, String place) {
        if (schema.has("format")) {
            String format = schema.get("format").asText();
            if (!JsonGrammar.FORMATS.containsKey(format)) {
                throw RefusedSchema.unsupported(
                        place, "format", " with '" + format + "': use date, time, date-time or uuid, or remove it");
            }
            if (schema.has("minLength") || schema.has("maxLength")) {
                throw RefusedSchema.unsupported(place, "format", " together with a length: remove one of them");
            }
            return JsonGrammar.FORMATS.get(format);
        }
        int least = size(schema, "minLength", 0, place);
        int most = size(schema, "maxLength", Grammar.UNBOUNDED, place);
        if (least > most) {
            throw RefusedSchema.unsatisfiable(place, "minLength is greater than maxLength");
        }
        return JsonGrammar.string(least, most);
    }

    private static int size(ObjectNode schema, String keyword, int absent, String place) {
        JsonNode value = schema.get(keyword);
        if (value != null && !(value.canConvertToExactIntegral() && value.doubleValue() >= 0)) {
            throw RefusedSchema.invalid(place + "/" + keyword, "a whole number of at least 0");
        }
        return value == null ? absent : (int) Math.min(value.doubleValue(), Grammar.UNBOUNDED);
    }

    private static Grammar number(ObjectNode schema, boolean integers, String place) {
        if (!Keywords.hasAny(schema, Keywords.NUMBERS)) {
            return integers ? JsonGrammar.INTEGER : JsonGrammar.NUMBER;
        }
        NumberRange range = new NumberRange(integers);
        for (String keyword : Keywords.NUMBERS) {
            JsonNode bound = schema.get(keyword);
            if (bound == null) {
                continue;
            }
            if (!bound.isNumber()) {
                throw RefusedSchema.invalid(place + "/" + keyword, "a number");
            }
            if (keyword.endsWith("inimum")) {
                range.atLeast(bound, keyword.startsWith("exclusive"));
            } else {
                range.atMost(bound, keyword.startsWith("exclusive"));
            }
        }
        return range.grammar()
                .orElseThrow(() -> RefusedSchema.unsatisfiable(
                        place,
                        "no " + (integers ? "integer" : "number") + " of at most " + NumberRange.DIGITS + " digits"
                                + (integers ? "" : " and " + NumberRange.DECIMALS + " decimals")
                                + " lies between its minimum and maximum"));
    }
}
