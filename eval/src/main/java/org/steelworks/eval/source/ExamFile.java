package org.steelworks.eval.source;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.zip.GZIPInputStream;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * Questions with four options in the forms in which exams are published: tables with commas, semicolons or tabs, with and without a
 * first row that names the columns, or JSON lines; packed by gzip or not.
 */
final class ExamFile {
    /** Endings of such files, in the order in which they are looked for. */
    static final List<String> ENDINGS = List.of(".csv", ".tsv", ".jsonl", ".csv.gz", ".tsv.gz", ".jsonl.gz");

    private static final int COLUMNS = 6;
    private static final int ABSENT = -1;
    private static final ObjectMapper JSON = new ObjectMapper();

    private ExamFile() {}

    /**
     * The questions of a file, at least one.
     *
     * @param secret whether the answers may be missing, all of them
     */
    static List<ChoiceItem> read(Path file, boolean secret) throws IOException {
        String text = text(file);
        List<ChoiceItem> items = file.toString().contains(".jsonl") ? lines(file, text) : table(file, text);
        if (items.isEmpty()) {
            throw new InvalidTaskData(file + ": holds no question; remove the file, or fetch it again");
        }
        boolean none = items.stream().noneMatch(ChoiceItem::answered);
        for (ChoiceItem item : items) {
            if (!item.answered() && !(secret && none)) {
                throw new InvalidTaskData(item.source() + ": has no answer, it must be A, B, C or D (or 0 to 3)");
            }
        }
        return items;
    }

    /** The text of a file in UTF-8, packed by gzip or not. */
    static String text(Path file) throws IOException {
        try (InputStream raw = new BufferedInputStream(Files.newInputStream(file));
                InputStream in = file.toString().endsWith(".gz") ? new GZIPInputStream(raw) : raw) {
            String text = StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(in.readAllBytes()))
                    .toString();
            return text.startsWith("\uFEFF") ? text.substring(1) : text;
        } catch (CharacterCodingException e) {
            throw new InvalidTaskData(file + ": is not UTF-8 text; save it as UTF-8", e);
        }
    }

    private static List<ChoiceItem> table(Path file, String text) throws IOException {
        List<CsvTable.Row> rows = CsvTable.rows(file, text, separator(text));
        if (rows.isEmpty()) {
            return List.of();
        }
        List<String> first = rows.get(0).fields();
        List<Integer> columns = columns(file, first);
        boolean header = !columns.isEmpty();
        int width = header ? first.size() : COLUMNS;
        List<ChoiceItem> items = new ArrayList<>();
        for (CsvTable.Row row : rows.subList(header ? 1 : 0, rows.size())) {
            List<String> fields = row.fields();
            String where = file + ", line " + row.line();
            if (fields.size() != width) {
                throw new InvalidTaskData(where + ": has " + fields.size() + " fields, "
                        + (header
                                ? "the first row names " + width + "; quote fields that hold separators"
                                : "a row is question, A, B, C, D, answer, or the first row names the columns"));
            }
            List<String> wanted = header
                    ? columns.stream()
                            .map(column -> column == ABSENT ? "" : fields.get(column))
                            .toList()
                    : fields;
            items.add(item(where, wanted.get(0), wanted.subList(1, COLUMNS - 1), wanted.get(COLUMNS - 1)));
        }
        return items;
    }

    /**
     * Where a first row says that question, options and answer are; the options are named by letters, or follow the question. Empty
     * where it names no question.
     */
    private static List<Integer> columns(Path file, List<String> first) throws InvalidTaskData {
        List<String> names = first.stream()
                .map(name -> name.strip().toLowerCase(Locale.ROOT))
                .toList();
        int question = names.indexOf("question");
        if (question == ABSENT) {
            return List.of();
        }
        int answer = names.indexOf("answer");
        boolean letters =
                ChoiceItem.LETTERS.stream().anyMatch(letter -> names.contains(letter.toLowerCase(Locale.ROOT)));
        List<Integer> columns = new ArrayList<>();
        columns.add(question);
        for (String letter : ChoiceItem.LETTERS) {
            int option = letters ? names.indexOf(letter.toLowerCase(Locale.ROOT)) : question + columns.size();
            if (option == ABSENT || option == answer || option >= names.size()) {
                throw new InvalidTaskData(file + ", line 1: there is no column for option " + letter
                        + ", the columns are " + first + "; name them question, A, B, C, D and answer");
            }
            columns.add(option);
        }
        columns.add(answer);
        return columns;
    }

    /** Of the first line: the one that occurs most. */
    private static char separator(String text) {
        String line = text.lines().findFirst().orElse("");
        char best = ',';
        for (char candidate : new char[] {'\t', ';'}) {
            if (count(line, candidate) > count(line, best)) {
                best = candidate;
            }
        }
        return best;
    }

    private static long count(String line, char wanted) {
        return line.chars().filter(c -> c == wanted).count();
    }

    private static List<ChoiceItem> lines(Path file, String text) throws IOException {
        List<ChoiceItem> items = new ArrayList<>();
        int number = 0;
        for (String line : text.lines().toList()) {
            number++;
            if (!line.isBlank()) {
                String where = file + ", line " + number;
                JsonNode record = record(where, line);
                List<String> options = new ArrayList<>();
                JsonNode choices = record.path("choices");
                choices.forEach(choice -> options.add(choice.asText()));
                if (options.isEmpty()) {
                    ChoiceItem.LETTERS.forEach(letter -> options.add(record.path(letter)
                            .asText(record.path(letter.toLowerCase(Locale.ROOT)).asText())));
                }
                items.add(item(
                        where,
                        record.path("question").asText(),
                        options,
                        record.path("answer").asText()));
            }
        }
        return items;
    }

    static JsonNode record(String where, String line) throws InvalidTaskData {
        try {
            return JSON.readTree(line);
        } catch (JsonProcessingException e) {
            throw new InvalidTaskData(where + ": is not valid JSON (" + e.getOriginalMessage() + ")", e);
        }
    }

    /** @param answer a letter, or the number of an option from 0, or nothing */
    private static ChoiceItem item(String where, String question, List<String> options, String answer)
            throws InvalidTaskData {
        String said = answer.strip().toUpperCase(Locale.ROOT);
        int option = said.matches("[0-3]") ? Integer.parseInt(said) : ChoiceItem.LETTERS.indexOf(said);
        if (option == ABSENT && !said.isEmpty()) {
            throw new InvalidTaskData(where + ": the answer is '" + answer + "', it must be A, B, C or D (or 0 to 3)");
        }
        if (question.isBlank() || options.size() != ChoiceItem.LETTERS.size()) {
            throw new InvalidTaskData(where + ": a question and four options are needed");
        }
        for (int i = 0; i < options.size(); i++) {
            if (options.get(i).isBlank()) {
                throw new InvalidTaskData(where + ": option " + ChoiceItem.LETTERS.get(i) + " is empty");
            }
        }
        return new ChoiceItem(where, question, options, said.isEmpty() ? ChoiceItem.UNKNOWN : option);
    }
}
