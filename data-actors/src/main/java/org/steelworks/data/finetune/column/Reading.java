package org.steelworks.data.finetune.column;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.data.finetune.row.FieldMap;
import org.steelworks.data.finetune.row.InputReport;

/**
 * One way to read a table as a task.
 *
 * @param answer empty for documents, whose text is the only column of the prompt
 * @param support how well the profile supports this reading, on the scale of {@link ColumnRule}
 */
record Reading(List<Column> prompt, List<Column> answer, int support) {
    private static final Pattern ALTERNATIVES =
            Pattern.compile("(.*_)?(answer|reference|ref|target|solution|correction|translation)s");

    /** The reading in the syntax of {@code data.fields}. */
    Map<FieldRole, String> fields() {
        Map<FieldRole, String> fields = new EnumMap<>(FieldRole.class);
        boolean answersWithLetters = answer.size() == 1
                && 10
                                * answer.get(0)
                                        .texts()
                                        .filter(text -> text.matches("[A-Z]"))
                                        .count()
                        > 9 * answer.get(0).texts().count();
        fields.put(
                FieldRole.PROMPT,
                template(
                        prompt,
                        column -> answersWithLetters
                                        && column.type() == CellType.LIST
                                        && column.hint() == NameHint.OPTIONS
                                ? FieldMap.LETTERS
                                : ""));
        if (!answer.isEmpty()) {
            fields.put(FieldRole.ANSWER, template(answer, Reading::listFormat));
        }
        return fields;
    }

    /** The format of an answer that is a list of accepted answers or a set of labels, and otherwise an empty string. */
    static String listFormat(Column column) {
        if (column.type() != CellType.LIST) {
            return "";
        }
        if (column.hint() == NameHint.ANSWER && column.declared() != Column.Declared.CLASSES) {
            String name = NameHint.stem(
                    column.name().replaceFirst("\\.(text|value)$", "").replace('.', '_'));
            // A cell "answer" that holds a list as text is the JSON that the model is to write.
            return column.listsTexts()
                            && (ALTERNATIVES.matcher(name).matches() || (name.equals("answer") && column.isNested()))
                    ? FieldMap.ANY
                    : "";
        }
        return column.isClass() || (column.hint().namesAnswer() && !column.isSequence()) ? FieldMap.SET : "";
    }

    private static String template(List<Column> columns, Function<Column, String> format) {
        Function<Column, String> placeholder = column -> "{" + column.name() + format.apply(column) + "}";
        if (columns.size() == 1) {
            Column only = columns.get(0);
            return only.isNested() || !format.apply(only).isEmpty() ? placeholder.apply(only) : only.name();
        }
        return columns.stream()
                .map(column -> column.name()
                        + (format.apply(column).equals(FieldMap.LETTERS) ? ":\n" : ": ")
                        + placeholder.apply(column))
                .collect(Collectors.joining("\n"));
    }

    /** The options of {@code steel finetune} that select this reading, quoted for a shell. */
    String options() {
        return answer.isEmpty()
                ? "--text-field " + quoted(prompt.get(0).name())
                : "--prompt " + quoted(fields().get(FieldRole.PROMPT)) + " --answer "
                        + quoted(fields().get(FieldRole.ANSWER));
    }

    private static String quoted(String text) {
        if (text.matches("[\\p{L}\\p{N}_.]+")) {
            return text;
        }
        return text.matches("[^'\\p{C}]*")
                ? "'" + text + "'"
                : "$'"
                        + InputReport.escapeControlCharacters(
                                text.replace("\\", "\\\\").replace("'", "\\'")) + "'";
    }
}
