package org.steelworks.data.finetune.row;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.text.chat.InvalidConversation;

/**
 * A recipe's {@code data.fields}, which maps each field role (prompt, answer and so on) to a dataset column or to a
 * format string over columns. Immutable.
 */
public final class FieldMap {
    /** Matches an escaped (doubled) brace, or a column placeholder with an optional {@code :letters} format. */
    private static final Pattern PLACEHOLDER = Pattern.compile("\\{\\{|}}|\\{([^{}\\n]+?)(:letters)?}");

    private static final int MAX_CHOICES = 26;
    private static final Set<FieldRole> REQUIRED =
            Set.of(FieldRole.PROMPT, FieldRole.ANSWER, FieldRole.MESSAGES, FieldRole.CHOSEN, FieldRole.REJECTED);

    private final Map<FieldRole, String> mappings = new EnumMap<>(FieldRole.class);
    private final Map<FieldRole, List<String>> columns = new EnumMap<>(FieldRole.class);

    public FieldMap(Map<FieldRole, String> fields) {
        mappings.putAll(fields);
        mappings.forEach((role, text) -> columns.put(role, columnsIn(text)));
    }

    private static List<String> columnsIn(String text) {
        if (!isTemplate(text)) {
            return text.isEmpty() ? List.of() : List.of(text);
        }
        return PLACEHOLDER
                .matcher(text)
                .results()
                .filter(match -> match.group(1) != null)
                .map(match -> match.group(1))
                .toList();
    }

    private static boolean isTemplate(String text) {
        return PLACEHOLDER.matcher(text).find();
    }

    /** Returns the columns that each role's mapping references. */
    public Map<FieldRole, List<String>> columns() {
        return new EnumMap<>(columns);
    }

    /**
     * Returns the row's value for each mapped role. The value is null if the role is disabled, or is optional and
     * missing. A row with none of the mapped columns is assumed to have a different layout, so its fields are
     * auto-detected instead.
     *
     * @throws InvalidConversation if the row has some of the columns and lacks a required one
     */
    Map<FieldRole, RowValue> values(RowValue row) {
        Map<FieldRole, RowValue> values = new EnumMap<>(FieldRole.class);
        boolean hasMappedColumn =
                columns.values().stream().flatMap(List::stream).anyMatch(column -> row.at(column) != null);
        mappings.forEach((role, text) -> {
            if (text.isEmpty()) {
                values.put(role, null);
            } else if (hasMappedColumn) {
                values.put(
                        role,
                        isTemplate(text)
                                ? renderTemplate(role, row)
                                : column(role, text, row, REQUIRED.contains(role)));
            }
        });
        return values;
    }

    private static RowValue column(FieldRole role, String path, RowValue row, boolean required) {
        RowValue value = row.at(path);
        if (value != null) {
            value.markExplicitlyMapped();
        } else if (required) {
            throw new InvalidConversation(
                    InvalidConversation.Cause.NO_COLUMN,
                    path,
                    "is not among the fields" + RowFields.formatKeys(row),
                    "it because " + role.recipeKey() + " names it");
        }
        return value;
    }

    private RowValue renderTemplate(FieldRole role, RowValue row) {
        List<RowValue> parts = new ArrayList<>();
        String text = PLACEHOLDER.matcher(mappings.get(role)).replaceAll(match -> {
            if (match.group(1) == null) {
                return match.group().substring(1);
            }
            RowValue value = column(role, match.group(1), row, true);
            parts.add(value);
            return Matcher.quoteReplacement(match.group(2) == null ? lines(value) : formatChoices(value));
        });
        return RowValue.combined(text, role.recipeKey(), parts);
    }

    /** Formats a value as text, with one line per element for a list. */
    private static String lines(RowValue value) {
        if (!value.node().isArray()) {
            return value.node().isObject() ? value.node().toString() : value.scalar();
        }
        return String.join("\n", value.children().stream().map(FieldMap::lines).toList());
    }

    /**
     * Formats multiple-choice data: a list becomes the lines "A. ...", "B. ...", and a 0-based index becomes its
     * letter.
     */
    private static String formatChoices(RowValue value) {
        RowValue options = value.parsed();
        if (options.node().isArray() && options.node().size() <= MAX_CHOICES) {
            StringJoiner lines = new StringJoiner("\n");
            for (int i = 0; i < options.node().size(); i++) {
                lines.add((char) ('A' + i) + ". " + lines(options.children().get(i)));
            }
            return lines.toString();
        }
        String index = value.scalar().strip().replaceFirst("\\.0$", "");
        if (index.matches("[0-9]{1,2}") && Integer.parseInt(index) < MAX_CHOICES) {
            return Character.toString('A' + Integer.parseInt(index));
        }
        throw new InvalidConversation(
                InvalidConversation.Cause.NOT_TEXT,
                value.location(),
                "is \"" + value.excerpt() + "\"",
                "a list of at most 26 options or an index from 0 to 25, because of :letters in data.fields");
    }
}
