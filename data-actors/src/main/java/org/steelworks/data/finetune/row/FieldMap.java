package org.steelworks.data.finetune.row;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.text.chat.InvalidConversation;
import org.steelworks.text.chat.NormalizedKeys;
import org.steelworks.text.chat.Turns;

/**
 * A recipe's {@code data.fields}, which maps each field role (prompt, answer and so on) to a dataset column or to a
 * format string over columns. Immutable.
 */
public final class FieldMap {
    /** Writes a list as the lines "A. ...", "B. ...", and an index as its letter. */
    public static final String LETTERS = ":letters";

    /** Writes the different elements of a list in sorted order, one on each line. */
    public static final String SET = ":set";

    /** Writes the first element of a list of accepted answers. */
    public static final String ANY = ":any";

    /** Keeps the number of a class that has a declared name. */
    public static final String NUMBER = ":number";

    /** The text of an empty {@link #SET} or {@link #ANY}. */
    public static final String NONE = "none";

    /** Matches an escaped (doubled) brace, or a column placeholder with an optional format. */
    private static final Pattern PLACEHOLDER =
            Pattern.compile("\\{\\{|}}|\\{([^{}\\n]+?)(:letters|:set|:any|:number)?}");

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

    /** Rewrites the advice in a message for a command that has options instead of {@code data.fields}. */
    public static String withOptionNames(String message) {
        return message.replaceFirst("; data\\.fields[^;]*$", "; name other fields with --prompt and --answer")
                .replace("data.fields maps a field to a role", "--prompt and --answer name the columns")
                .replace("set data.thinking to on", "give --thinking on")
                .replace(FieldRole.SECTION, "--");
    }

    /** Whether two paths are equal, or one leads into the other. */
    public static boolean overlap(String path, String other) {
        String first = NormalizedKeys.normalize(path).replace('[', '.') + ".";
        String second = NormalizedKeys.normalize(other).replace('[', '.') + ".";
        return first.startsWith(second) || second.startsWith(first);
    }

    /** Whether a column becomes text for the model, so that a class should have its name and not its number. */
    public boolean showsClassName(String column) {
        boolean needsNumber = mappings.values().stream()
                .flatMap(text -> PLACEHOLDER.matcher(text).results())
                .anyMatch(match -> (LETTERS.equals(match.group(2)) || NUMBER.equals(match.group(2)))
                        && overlap(match.group(1), column));
        Stream<String> shown = Stream.concat(
                columns.entrySet().stream()
                        .filter(role -> role.getKey() != FieldRole.LABEL)
                        .flatMap(role -> role.getValue().stream()),
                columns.containsKey(FieldRole.ANSWER) ? Stream.empty() : Turns.ANSWER_FIELDS.stream());
        return !needsNumber && shown.anyMatch(path -> overlap(path, column));
    }

    /** The answer's column, if the answer consists of one placeholder with this format. */
    public Optional<String> answerColumn(String format) {
        Matcher placeholder = PLACEHOLDER.matcher(mappings.getOrDefault(FieldRole.ANSWER, ""));
        return placeholder.matches() && format.equals(placeholder.group(2))
                ? Optional.of(placeholder.group(1))
                : Optional.empty();
    }

    boolean disables(FieldRole role) {
        return "".equals(mappings.get(role));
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
            return Matcher.quoteReplacement(format(value, Objects.toString(match.group(2), "")));
        });
        return RowValue.combined(text, role.recipeKey(), parts);
    }

    private static String format(RowValue value, String format) {
        if (format.equals(LETTERS)) {
            return formatChoices(value);
        }
        if (!(format.equals(SET) || format.equals(ANY))
                || !value.parsed().node().isArray()) {
            return lines(value);
        }
        List<String> elements = elements(value);
        if (elements.isEmpty()) {
            return NONE;
        }
        return format.equals(ANY) ? elements.get(0) : String.join("\n", new TreeSet<>(elements));
    }

    /** The texts in a list, or the value itself if it is no list. Blank ones are left out. */
    public static List<String> elements(RowValue value) {
        return (value.parsed().node().isArray() ? value.parsed().children() : List.of(value))
                .stream()
                        .map(element -> lines(element).strip())
                        .filter(text -> !text.isEmpty())
                        .toList();
    }

    /** Formats a value as text, with one line per element for a list. */
    public static String lines(RowValue value) {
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
