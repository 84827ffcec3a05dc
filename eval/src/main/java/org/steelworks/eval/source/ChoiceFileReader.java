package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.finetune.row.CellLiteral;
import org.steelworks.data.read.input.DisplayName;
import org.steelworks.data.read.input.SkippedFiles;
import org.steelworks.eval.source.BenchmarkRows.Row;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.text.chat.NormalizedKeys;

/**
 * Parses rows into four-option questions. Any passage is prepended to its question. Rows with more than four options
 * are rejected.
 */
final class ChoiceFileReader {
    private static final int OPTION_COUNT = ChoiceItem.LETTERS.size();
    private static final Pattern LETTER = Pattern.compile("\\(?([a-z])[.)]?");
    private static final Pattern NUMBER = Pattern.compile("([0-9])(\\.0)?");

    private final boolean answersOptional;
    private final SkippedFiles notes;
    private final Set<String> reported = new HashSet<>();

    /**
     * @param answersOptional whether a subject may have no reference answers at all
     * @param notes receives one note for each unused column that contains text
     */
    ChoiceFileReader(boolean answersOptional, SkippedFiles notes) {
        this.answersOptional = answersOptional;
        this.notes = notes;
    }

    /**
     * Reads the questions from the files, grouped by subject. The result is never empty.
     *
     * @param subject the default subject
     * @param hasSubjectColumn whether a {@code subject} column overrides the default
     */
    Map<String, List<ChoiceItem>> read(List<Path> files, String subject, boolean hasSubjectColumn) throws IOException {
        List<Row> rows = BenchmarkRows.read(files, ChoiceColumns.LAYOUT, notes);
        if (rows.isEmpty()) {
            throw new InvalidTaskData(files.get(0) + ": holds no question; remove the file, or fetch it again");
        }
        Map<Row, ChoiceColumns> columns = new IdentityHashMap<>();
        for (Row row : rows) {
            columns.put(row, ChoiceColumns.of(row));
        }
        int answerIndexBase = answerIndexBase(rows, columns);
        Map<String, List<ChoiceItem>> subjects = new TreeMap<>();
        for (Row row : rows) {
            String rowSubject =
                    hasSubjectColumn ? row.text("subject").strip().replaceAll("[^\\p{L}\\p{N}_-]+", "_") : "";
            subjects.computeIfAbsent(rowSubject.isEmpty() ? subject : rowSubject, key -> new ArrayList<>())
                    .add(item(row, columns.get(row), answerIndexBase));
            reportUnused(files.get(0), row, columns.get(row));
        }
        for (List<ChoiceItem> items : subjects.values()) {
            checkAnswered(items);
        }
        return subjects;
    }

    private void checkAnswered(List<ChoiceItem> items) throws InvalidTaskData {
        boolean noneAnswered = items.stream().noneMatch(ChoiceItem::hasAnswer);
        for (ChoiceItem item : items) {
            if (!item.hasAnswer() && !(answersOptional && noneAnswered)) {
                throw new InvalidTaskData(
                        item.source() + ": has no answer, it must be A, B, C or D (or 0 to 3) in the column answer");
            }
        }
    }

    /**
     * Returns whether numeric answers start at 0 or 1. The default is 0. With columns {@code option1} to
     * {@code option4}, the answers must contain a 0 or a 4 to be unambiguous.
     */
    private static int answerIndexBase(List<Row> rows, Map<Row, ChoiceColumns> columns) throws InvalidTaskData {
        Map<String, Row> numbers = new LinkedHashMap<>();
        for (Row row : rows) {
            Matcher number = NUMBER.matcher(
                    NormalizedKeys.normalize(text(row, columns.get(row).answer())));
            if (columns.get(row).oneBased() && number.matches()) {
                numbers.putIfAbsent(number.group(1), row);
            }
        }
        if (numbers.isEmpty() || numbers.containsKey("0")) {
            return 0;
        }
        if (numbers.containsKey("4")) {
            return 1;
        }
        throw new InvalidTaskData(numbers.values().iterator().next().location()
                + ": the options are numbered from 1, and it is not clear whether the answers count from 0 or from 1;"
                + " write the answers as the letters A to D");
    }

    private static ChoiceItem item(Row row, ChoiceColumns columns, int answerIndexBase) throws InvalidTaskData {
        String question = text(row, columns.question());
        if (question.isBlank()) {
            throw columns.question() == null
                    ? missingColumnError(row, "the question")
                    : new InvalidTaskData(row.location() + ": the question is empty; fill it in, or remove the row");
        }
        List<String> options = columns.optionsColumn() == null
                ? optionsFromColumns(row, columns)
                : optionsFromList(row, columns.optionsColumn());
        while (options.size() > OPTION_COUNT && options.get(options.size() - 1).isBlank()) {
            options.remove(options.size() - 1);
        }
        if (options.size() != OPTION_COUNT) {
            throw new InvalidTaskData(
                    row.location() + ": has " + options.size()
                            + " options, but this benchmark asks questions with exactly four (A to D); change or remove the row");
        }
        for (int i = 0; i < OPTION_COUNT; i++) {
            if (options.get(i).isBlank()) {
                throw new InvalidTaskData(row.location() + ": option " + ChoiceItem.LETTERS.get(i)
                        + " is empty; fill it in, or remove the row");
            }
        }
        StringBuilder passages = new StringBuilder();
        for (String name : columns.passages()) {
            String passage = text(row, name);
            passages.append(passage.isBlank() ? "" : passage + "\n");
        }
        return new ChoiceItem(
                row.location(), passages + question, options, answer(row, columns, options, answerIndexBase));
    }

    private static List<String> optionsFromColumns(Row row, ChoiceColumns columns) throws InvalidTaskData {
        for (int i = 0; i < OPTION_COUNT; i++) {
            if (!columns.options().containsKey(i)) {
                throw missingColumnError(row, "option " + ChoiceItem.LETTERS.get(missingOption(columns, i)));
            }
        }
        List<String> options = new ArrayList<>();
        for (String name : columns.options().values()) {
            options.add(text(row, name));
        }
        return options;
    }

    /**
     * Returns the option to report as missing. Up to three unrecognized columns are assumed to be the first options.
     */
    private static int missingOption(ChoiceColumns columns, int first) {
        return columns.options().isEmpty() && columns.unused().size() < OPTION_COUNT
                ? columns.unused().size()
                : first;
    }

    /**
     * Reads the options from a list of texts, a map from letters to texts, or ARC's {@code {"text": […], "label":
     * […]}}.
     */
    private static List<String> optionsFromList(Row row, String name) throws InvalidTaskData {
        JsonNode list = parsed(row, name);
        List<JsonNode> values = new ArrayList<>();
        if (list.isArray() || list.path("text").isArray()) {
            (list.isArray() ? list : list.get("text")).forEach(values::add);
        } else {
            NormalizedKeys keys = NormalizedKeys.of(list);
            for (String key : keys.names()) {
                values.add(key.equals(Character.toString('a' + values.size())) ? keys.first(List.of(key)) : list);
            }
        }
        if (values.isEmpty() || values.stream().anyMatch(value -> value != null && value.isContainerNode())) {
            throw notAList(row, name);
        }
        List<String> options = new ArrayList<>();
        values.forEach(value -> options.add(value == null ? "" : value.asText("")));
        return options;
    }

    private static JsonNode parsed(Row row, String name) throws InvalidTaskData {
        JsonNode cell = row.fields().get(name);
        JsonNode list = cell.isTextual() ? CellLiteral.parse(cell.textValue()) : cell;
        if (list == null) {
            throw notAList(row, name);
        }
        return list;
    }

    private static InvalidTaskData notAList(Row row, String name) {
        return new InvalidTaskData(row.location() + ": " + name
                + " is not a list of texts; write it as a JSON list, or use the columns A, B, C and D");
    }

    /** Parses the answer, which is a letter, a number, or the text of exactly one option. */
    private static int answer(Row row, ChoiceColumns columns, List<String> options, int answerIndexBase)
            throws InvalidTaskData {
        String rawAnswer = text(row, columns.answer());
        String normalizedAnswer = NormalizedKeys.normalize(rawAnswer);
        if (normalizedAnswer.isEmpty()) {
            return ChoiceItem.UNKNOWN;
        }
        Matcher letter = LETTER.matcher(normalizedAnswer);
        Matcher number = NUMBER.matcher(normalizedAnswer);
        List<String> texts = options.stream().map(String::strip).toList();
        int index = texts.indexOf(rawAnswer.strip()) == texts.lastIndexOf(rawAnswer.strip())
                ? texts.indexOf(rawAnswer.strip())
                : -1;
        List<String> labels = new ArrayList<>();
        if (columns.optionsColumn() != null) {
            // ARC labels the options of some questions 1 to 4.
            parsed(row, columns.optionsColumn())
                    .path("label")
                    .forEach(label -> labels.add(NormalizedKeys.normalize(label.asText())));
        }
        if (labels.contains(normalizedAnswer)) {
            index = labels.indexOf(normalizedAnswer);
        } else if (letter.matches()) {
            index = letter.group(1).charAt(0) - 'a';
        } else if (number.matches()) {
            index = Integer.parseInt(number.group(1)) - answerIndexBase;
        } else if (normalizedAnswer.chars().noneMatch(Character::isLetter)) {
            // Numbers are not matched against the option texts, because 0 to 3 would then be ambiguous.
            index = -1;
        }
        if (index < 0 || index >= OPTION_COUNT) {
            throw new InvalidTaskData(
                    row.location() + ": the answer is '" + rawAnswer + "', it must be A, B, C or D (or 0 to 3)");
        }
        return index;
    }

    private static String text(Row row, String name) throws InvalidTaskData {
        JsonNode value = name == null ? null : row.fields().get(name);
        if (value != null && value.isContainerNode()) {
            throw new InvalidTaskData(row.location() + ": " + name + " is a list or an object; write it as one text");
        }
        return value == null ? "" : value.asText("");
    }

    private static InvalidTaskData missingColumnError(Row row, String role) {
        List<String> names = new ArrayList<>();
        row.fields().fieldNames().forEachRemaining(names::add);
        return new InvalidTaskData(row.location() + ": there is no column for " + role + ", the columns are " + names
                + "; name them question, A, B, C, D and answer");
    }

    private void reportUnused(Path file, Row row, ChoiceColumns columns) {
        for (String name : columns.unused()) {
            boolean hasText = BenchmarkRows.hasText(row.fields().get(name));
            if (hasText && !name.toLowerCase(Locale.ROOT).equals("subject") && reported.add(name)) {
                notes.addPartialSkip(
                        file,
                        "the column " + DisplayName.of(name)
                                + " is not used; name it passage to show it before the question");
            }
        }
    }
}
