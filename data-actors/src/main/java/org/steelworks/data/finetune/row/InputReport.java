package org.steelworks.data.finetune.row;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reports which files a recipe's examples come from, and how each field was used.
 *
 * @param files the first files read, in order
 * @param moreFiles the number of files read but not listed
 * @param notes notes on files, or parts of files, that were skipped, and warnings about rows
 * @param fields the fields of the valid rows
 */
public record InputReport(List<File> files, long moreFiles, List<String> notes, List<Field> fields) {
    /** The empty report, for runs whose encoded data has no stored report. */
    public static final InputReport NONE = new InputReport(List.of(), 0, List.of(), List.of());

    private static final Pattern CONTROL_CHARACTERS = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}\\p{Cs}]");

    /** A file with its number of rows. */
    public record File(String path, long rows) {}

    /**
     * A field with one of its uses.
     *
     * @param source the name of the recipe's path
     * @param use null if the field was not used
     * @param rows the number of rows that have the field with this use
     * @param example the first row's {@link FieldUse#example}
     */
    public record Field(String source, String name, String use, long rows, String example) {}

    public InputReport {
        files = List.copyOf(files);
        notes = List.copyOf(notes);
        fields = List.copyOf(fields);
    }

    public InputReport withNotes(List<String> more) {
        return new InputReport(
                files, moreFiles, Stream.concat(notes.stream(), more.stream()).toList(), fields);
    }

    /** Leaves out the unused fields that pass a test. */
    public InputReport withoutUnused(Predicate<String> names) {
        return new InputReport(
                files,
                moreFiles,
                notes,
                fields.stream()
                        .filter(field -> field.use() != null || !names.test(field.name()))
                        .toList());
    }

    /** The report as lines without control characters. */
    public List<String> lines() {
        List<String> lines = new ArrayList<>();
        files.forEach(file -> lines.add("read " + file.path() + ": " + rows(file.rows())));
        if (moreFiles > 0) {
            lines.add(String.format(Locale.ROOT, "read %,d more files", moreFiles));
        }
        lines.addAll(notes);
        Map<String, List<Field>> bySource =
                fields.stream().collect(Collectors.groupingBy(Field::source, LinkedHashMap::new, Collectors.toList()));
        bySource.forEach((source, all) -> addFields(source, all, lines));
        return lines.stream().map(InputReport::escapeControlCharacters).toList();
    }

    private static void addFields(String source, List<Field> fields, List<String> lines) {
        List<Field> unused =
                fields.stream().filter(field -> field.use() == null).toList();
        lines.add(fields.stream()
                .filter(field -> field.use() != null && !isUnreadCall(field))
                .map(field -> field.name() + " as " + field.use() + " (" + rows(field.rows()) + ")")
                .collect(Collectors.joining(", ", source + ": used ", "")));
        fields.stream()
                .filter(InputReport::isUnreadCall)
                .forEach(field -> lines.add("warning: " + source + ": " + field.name()
                        + " has a <tool_call> that stays text in "
                        + rows(field.rows()) + ", and may not be in the model's format of tool calls. In the first, "
                        + field.example() + ". Define each tool in tools, and write its calls in tool_calls"));
        if (!unused.isEmpty()) {
            lines.add(unused.stream()
                    .map(Field::name)
                    .collect(Collectors.joining(
                            ", ", "warning: " + source + ": not used: ", ". data.fields maps a field to a role")));
            unused.forEach(field -> lines.add(
                    "  " + field.name() + ": " + rows(field.rows()) + ", such as \"" + field.example() + "\""));
        }
    }

    private static boolean isUnreadCall(Field field) {
        return Use.UNREAD_CALL.description().equals(field.use());
    }

    private static String rows(long count) {
        return String.format(Locale.ROOT, count == 1 ? "%,d row" : "%,d rows", count);
    }

    /** Escapes control characters, so that user-supplied text prints safely on one terminal line. */
    public static String escapeControlCharacters(String text) {
        return CONTROL_CHARACTERS
                .matcher(text.replace("\n", "\\n"))
                .replaceAll(match -> String.format("\\\\u%04x", match.group().codePointAt(0)));
    }
}
