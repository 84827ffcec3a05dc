package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.stream.Stream;
import org.steelworks.text.chat.NormalizedKeys;
import org.steelworks.text.chat.Reasoning;
import org.steelworks.text.chat.ReasoningTags;

/**
 * Wraps a dataset row or a JSON value inside it, and tracks how each field is used. Only {@link #use} marks a value as
 * used; reading it does not. Any field that a parser ignores or discards is therefore reported as unused. Not
 * thread-safe.
 */
public final class RowValue {
    private static final int MAX_EXCERPT_CHARS = 60;

    private final JsonNode node;
    private final RowValue parent;
    /** The key in the parent object; null in a list. */
    private final String key;

    private final int index;

    private List<RowValue> children;
    private String normalizedKey;
    /** Caches the list or object parsed from this string. */
    private RowValue parsed;
    /** The columns that a template combined into this value. */
    private List<RowValue> parts = List.of();

    private boolean explicitlyMapped;
    private Use use;
    private String expectedText;
    private List<FieldUse> furtherUses = List.of();

    private RowValue(JsonNode node, RowValue parent, String key, int index) {
        this.node = node;
        this.parent = parent;
        this.key = key;
        this.index = index;
    }

    /** A whole row: an object, or a list of messages. */
    public static RowValue of(JsonNode row) {
        return new RowValue(row, null, row.isArray() ? "row" : "", 0);
    }

    /** Creates a string value that was assembled from several columns. Marking it as used also marks {@code parts}. */
    static RowValue combined(String text, String location, List<RowValue> parts) {
        RowValue value = new RowValue(TextNode.valueOf(text), null, location, 0);
        value.parts = parts;
        return value;
    }

    JsonNode node() {
        return node;
    }

    /** The normalized key, or empty for a list element. */
    String name() {
        if (normalizedKey == null) {
            normalizedKey = key == null ? "" : NormalizedKeys.normalize(key);
        }
        return normalizedKey;
    }

    /** The path for error messages, such as {@code messages[2].role}. */
    String location() {
        return path(true);
    }

    private String path(boolean indexed) {
        if (parent == null) {
            return key;
        }
        String outer = parent.path(indexed);
        if (key == null) {
            return outer + (indexed ? "[" + index + "]" : "[]");
        }
        String shown = key.isEmpty() ? "\"\"" : key;
        return outer.isEmpty() ? shown : outer + "." + shown;
    }

    /** The elements of a list or the values of an object. */
    List<RowValue> children() {
        if (children == null) {
            children = new ArrayList<>(node.size());
            if (node.isObject()) {
                node.fields()
                        .forEachRemaining(
                                field -> children.add(new RowValue(field.getValue(), this, field.getKey(), 0)));
            } else {
                node.forEach(element -> children.add(new RowValue(element, this, null, children.size())));
            }
        }
        return children;
    }

    /**
     * Returns the first nonempty field with one of the names, else the first non-null one, else null.
     *
     * @param names normalized keys
     */
    RowValue field(List<String> names) {
        RowValue empty = null;
        for (String name : node.isObject() ? names : List.<String>of()) {
            for (RowValue child : children()) {
                if (child.name().equals(name) && !child.explicitlyMapped && !child.isNull()) {
                    if (!child.isEmpty()) {
                        return child;
                    }
                    empty = empty == null ? child : empty;
                }
            }
        }
        return empty;
    }

    RowValue field(String name) {
        return field(List.of(name));
    }

    /** The value at a path such as {@code answers.text.0} or {@code answers.text[0]}; null if there is none. */
    public RowValue at(String path) {
        RowValue exactMatch = child(path);
        if (exactMatch != null) {
            return exactMatch;
        }
        RowValue value = this;
        for (String segment : path.split("[.\\[\\]]+", -1)) {
            value = value == null || segment.isEmpty() ? value : value.parsed().child(segment);
        }
        return value == this ? null : value;
    }

    private RowValue child(String name) {
        if (node.isArray()) {
            int number = name.matches("[0-9]{1,9}") ? Integer.parseInt(name) : node.size();
            return number < node.size() ? children().get(number) : null;
        }
        String normalizedName = NormalizedKeys.normalize(name);
        return children().stream()
                .filter(child ->
                        node.has(name) ? child.key.equals(name) : child.name().equals(normalizedName))
                .findFirst()
                .orElse(null);
    }

    /** Excludes this value from {@link #field} lookups, because the recipe maps it explicitly. */
    void markExplicitlyMapped() {
        explicitlyMapped = true;
    }

    /** Parses a string that holds a JSON or Python list or object. Returns this value for anything else. */
    RowValue parsed() {
        if (parsed == null) {
            JsonNode inner = node.isTextual() ? CellLiteral.parse(node.textValue()) : null;
            parsed = inner == null ? this : new RowValue(inner, parent, key, index);
        }
        return parsed;
    }

    /** Whether the value is null or NaN, which pandas writes for missing values. */
    boolean isNull() {
        return node.isNull() || (node.isFloatingPointNumber() && Double.isNaN(node.doubleValue()));
    }

    boolean isEmpty() {
        return isNull() || (node.isTextual() ? node.textValue().isBlank() : node.isContainerNode() && node.isEmpty());
    }

    /**
     * Converts a string, number or boolean to text. Numbers are written without an exponent, and null becomes an empty
     * string.
     */
    String scalar() {
        if (isNull()) {
            return "";
        }
        if (!node.isFloatingPointNumber() || Double.isInfinite(node.doubleValue())) {
            return node.asText();
        }
        BigDecimal number = node.decimalValue().stripTrailingZeros();
        return number.toPlainString() + (number.scale() > 0 ? "" : ".0");
    }

    /** Returns the JSON type for error messages, such as "an object". */
    String describeType() {
        if (isNull()) {
            return "null";
        }
        String name = node.isTextual() ? "text" : node.getNodeType().name().toLowerCase(Locale.ROOT);
        return (name.matches("[aeiou].*") ? "an " : "a ") + name;
    }

    /** Returns the truncated value for error messages. */
    String excerpt() {
        String text = node.isContainerNode() ? node.toString() : scalar().strip();
        return text.codePointCount(0, text.length()) <= MAX_EXCERPT_CHARS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_EXCERPT_CHARS)) + "…";
    }

    /** Marks this value and its children as used. Only the first use is recorded. */
    void use(Use purpose) {
        use(purpose, null);
    }

    /**
     * Marks this value as used, provided that the chat template renders it.
     *
     * @param expectedRendering the text that is used to check whether the template rendered the value, or null if no check is
     *     needed
     */
    void use(Use purpose, String expectedRendering) {
        if (use == null) {
            use = purpose;
            expectedText = expectedRendering;
            parts.forEach(part -> part.use(purpose, expectedRendering));
        }
    }

    /** Records another use of a part of this text. It is reported only if the text itself is used. */
    void alsoUse(Use purpose, String detail) {
        furtherUses = Stream.concat(furtherUses.stream(), Stream.of(new FieldUse(path(false), purpose, detail)))
                .toList();
        parts.forEach(part -> part.alsoUse(purpose, detail));
    }

    /**
     * Marks a field as an input to the reward function. If the field is an object that is partly used already, only its
     * unused fields are marked.
     */
    public void markAsRewardInput(String path) {
        RowValue value = at(path);
        if (value != null && !value.hasUse()) {
            value.use(Use.REWARD);
        } else if (value != null && value.use == null && value.node.isObject()) {
            value.children().forEach(child -> value.markAsRewardInput(child.key));
        }
    }

    private boolean hasUse() {
        return use != null
                || (parsed != null && parsed != this && parsed.hasUse())
                || (children != null && children.stream().anyMatch(RowValue::hasUse));
    }

    /**
     * Returns one entry per nonempty field and use. Unused fields have a null use.
     *
     * @param isRendered tests whether the chat template rendered a value, given its use and its expected text
     */
    public List<FieldUse> uses(BiPredicate<Use, String> isRendered) {
        Map<FieldUse, FieldUse> fieldUses = new LinkedHashMap<>();
        collect(isRendered, fieldUses);
        return List.copyOf(fieldUses.values());
    }

    /** Reports a message's inline reasoning as unused if the chat template rendered the message without it. */
    private void collectInlineReasoning(BiPredicate<Use, String> isRendered, Map<FieldUse, FieldUse> fieldUses) {
        String text = expectedText == null ? "" : expectedText;
        ReasoningTags tags = ReasoningTags.CHANNEL.in(text);
        String reasoning =
                text.contains(tags.close()) ? Reasoning.split(text, true, tags).text() : "";
        if (!reasoning.isEmpty() && !isRendered.test(Use.REASONING, reasoning)) {
            String field = path(false) + " (its reasoning)";
            fieldUses.putIfAbsent(
                    new FieldUse(field, null, "", Use.REASONING),
                    new FieldUse(field, null, of(TextNode.valueOf(reasoning)).excerpt(), Use.REASONING));
        }
    }

    private void collect(BiPredicate<Use, String> isRendered, Map<FieldUse, FieldUse> fieldUses) {
        if (isEmpty()) {
            return;
        }
        if (use != null && (expectedText == null || isRendered.test(use, expectedText))) {
            FieldUse used = new FieldUse(path(false), use, "");
            fieldUses.putIfAbsent(used, used);
            furtherUses.forEach(further -> fieldUses.putIfAbsent(further, further));
            collectInlineReasoning(isRendered, fieldUses);
        } else if (use == null && parsed != null && parsed != this && (parsed.isEmpty() || parsed.hasUse())) {
            parsed.collect(isRendered, fieldUses);
        } else if (use == null && node.isContainerNode()) {
            children().forEach(child -> child.collect(isRendered, fieldUses));
        } else {
            // The recipe, and not the template, decides whether a loss flag counts.
            Use omittedAs = use == Use.LOSS ? null : use;
            fieldUses.computeIfAbsent(
                    new FieldUse(path(false), null, "", omittedAs),
                    unused -> new FieldUse(unused.field(), null, excerpt(), omittedAs));
        }
    }
}
