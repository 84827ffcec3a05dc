package org.steelworks.data.finetune.row;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Reports which files a recipe's examples come from, and how each field was used.
 *
 * @param files the first files read, in order
 * @param moreFiles the number of files read but not listed
 * @param notes notes on files, or parts of files, that were skipped. Before release 0.5.0, also the warnings
 * @param warnings the warnings about rows
 * @param fields the fields of the valid rows
 */
public record InputReport(
        List<File> files,
        long moreFiles,
        List<String> notes,
        @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> warnings,
        List<Field> fields) {
    /** The empty report, for runs whose encoded data has no stored report. */
    public static final InputReport NONE = new InputReport(List.of(), 0, List.of(), List.of(), List.of());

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
     * @param omission why the chat template omits the field and what to do, or null if it does not
     */
    public record Field(String source, String name, String use, long rows, String example, String omission) {}

    public InputReport {
        files = List.copyOf(files);
        notes = List.copyOf(notes);
        warnings = warnings == null ? List.of() : List.copyOf(warnings);
        fields = List.copyOf(fields);
    }

    public InputReport withWarnings(List<String> more) {
        return new InputReport(
                files,
                moreFiles,
                notes,
                Stream.concat(warnings.stream(), more.stream()).toList(),
                fields);
    }

    /** Leaves out the unused fields that pass a test. */
    public InputReport withoutUnused(Predicate<String> names) {
        return new InputReport(
                files,
                moreFiles,
                notes,
                warnings,
                fields.stream()
                        .filter(field -> field.use() != null || !names.test(field.name()))
                        .toList());
    }

    /**
     * Corrects a report that was made without a recipe and its chat template. A use that they deny is left out.
     *
     * @param encoded the report on a sample of the rows, with the recipe
     * @param omitsReasoning whether the template omits all reasoning, including that of rows outside the sample
     */
    public InputReport correctedBy(InputReport encoded, boolean omitsReasoning) {
        List<Field> corrected = new ArrayList<>();
        for (Field field : fields) {
            List<Field> found = encoded.fields.stream()
                    .filter(other -> other.name().equals(field.name()))
                    .toList();
            boolean isDenied = found.stream().anyMatch(other -> other.use() == null)
                    || (omitsReasoning && Use.REASONING.description().equals(field.use()));
            if (found.stream().anyMatch(other -> other.omission() == null && Objects.equals(other.use(), field.use()))
                    || (!isDenied && (field.use() != null || found.isEmpty()))) {
                corrected.add(field);
            } else if (!isDenied) {
                // The recipe maps this field.
                corrected.add(
                        new Field(field.source(), field.name(), found.get(0).use(), field.rows(), "", null));
            }
        }
        return new InputReport(files, moreFiles, notes, warnings, corrected);
    }

    /** The warnings about the fields that the chat template omits, under one name for all rows. */
    public List<String> omissionLines(String source) {
        List<ReportLine> lines = new ArrayList<>();
        addUnused(
                source,
                fields.stream().filter(field -> field.omission() != null).toList(),
                lines);
        return ReportLine.print(lines);
    }

    /** The report as lines without control characters. */
    public List<String> lines() {
        return ReportLine.print(report());
    }

    public List<ReportLine> report() {
        List<ReportLine> lines = new ArrayList<>();
        files.forEach(file -> lines.add(ReportLine.note("read " + file.path() + ": " + rows(file.rows()))));
        if (moreFiles > 0) {
            lines.add(ReportLine.note(String.format(Locale.ROOT, "read %,d more files", moreFiles)));
        }
        notes.forEach(note -> lines.add(ReportLine.note(note)));
        warnings.forEach(warning -> lines.add(ReportLine.warning(warning)));
        Map<String, List<Field>> bySource =
                fields.stream().collect(Collectors.groupingBy(Field::source, LinkedHashMap::new, Collectors.toList()));
        bySource.forEach((source, all) -> addFields(source, all, lines));
        return lines;
    }

    private static void addFields(String source, List<Field> fields, List<ReportLine> lines) {
        lines.add(ReportLine.note(fields.stream()
                .filter(field -> field.use() != null && !isUnreadCall(field))
                .map(field -> field.name() + " as " + field.use() + " (" + rows(field.rows()) + ")")
                .collect(Collectors.joining(", ", source + ": used ", ""))));
        fields.stream()
                .filter(InputReport::isUnreadCall)
                .forEach(field -> lines.add(ReportLine.warning(source + ": " + field.name()
                        + " has a <tool_call> that stays text in "
                        + rows(field.rows()) + ", and may not be in the model's format of tool calls. In the first, "
                        + field.example() + ". Define each tool in tools, and write its calls in tool_calls")));
        addUnused(source, fields, lines);
    }

    private static void addUnused(String source, List<Field> fields, List<ReportLine> lines) {
        Map<String, List<Field>> byAdvice = fields.stream()
                .filter(field -> field.use() == null)
                .collect(Collectors.groupingBy(
                        field -> field.omission() == null ? "data.fields maps a field to a role" : field.omission(),
                        LinkedHashMap::new,
                        Collectors.toList()));
        byAdvice.forEach((advice, unused) -> lines.add(new ReportLine(
                true,
                unused.stream()
                        .map(Field::name)
                        .collect(Collectors.joining(", ", source + ": not used: ", ". " + advice)),
                unused.stream()
                        .map(field ->
                                field.name() + ": " + rows(field.rows()) + ", such as \"" + field.example() + "\"")
                        .toList())));
    }

    /** Whether a row has tool definitions, calls or results. */
    public boolean hasTools() {
        return Stream.of(Use.TOOLS, Use.TOOL_PROMPT, Use.CALL, Use.RESULT)
                .anyMatch(use ->
                        fields.stream().anyMatch(field -> use.description().equals(field.use())));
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
