package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.sheet.TableLayout;
import org.steelworks.text.chat.NormalizedKeys;

/**
 * Identifies the question, option and answer columns of a multiple-choice row by their names. Column names keep the
 * file's spelling.
 *
 * @param question the question column, or null
 * @param passages the columns with context passages
 * @param optionsColumn the column that lists all options, or null if each option has its own column
 * @param options the option columns by 0-based index, possibly more than four
 * @param oneBased whether the option columns are numbered from 1
 * @param answer the answer column, or null
 * @param unused all other columns
 */
record ChoiceColumns(
        String question,
        List<String> passages,
        String optionsColumn,
        SortedMap<Integer, String> options,
        boolean oneBased,
        String answer,
        List<String> unused) {
    /** The original MMLU files have no header. Their options may be "A" to "D", so those names alone are not a header. */
    static final TableLayout LAYOUT =
            new TableLayout(ChoiceColumns::headerScore, List.of("question", "A", "B", "C", "D", "answer"), true);

    private static final List<String> QUESTION_COLUMNS =
            List.of("question", "question_text", "question_stem", "stem", "query", "prompt", "问题", "题目", "题干");
    private static final List<String> ANSWER_COLUMNS = List.of(
            "answer",
            "answerkey",
            "answer_key",
            "correct_answer",
            "correct_option",
            "answer_index",
            "answer_idx",
            "label",
            "target",
            "gold",
            "correct",
            "答案",
            "正确答案",
            "标准答案",
            "参考答案");
    private static final List<String> PASSAGE_COLUMNS = List.of(
            "passage",
            "context",
            "article",
            "paragraph",
            "story",
            "text",
            "reading",
            "background",
            "scenario",
            "premise",
            "document",
            "material",
            "文章",
            "材料",
            "阅读材料",
            "背景",
            "段落",
            "原文");
    private static final List<String> OPTION_LIST_COLUMNS = List.of("choices", "options", "选项");
    /** Columns that are never treated as options, regardless of their position. */
    private static final Pattern METADATA = Pattern.compile(
            "id|index|idx|no|subject|category|topic|level|difficulty|source|explanation|hint|notes?|column_[0-9]+|unnamed.*");

    private static final Pattern OPTION = Pattern.compile(
            "\\(?([a-j])[.)]?(?:_?选?项)?|(?:options?|choices?|opt?|answer|ans|选项|答案)[_.]?([a-j]|0|[1-9][0-9]?)");

    private static int headerScore(Set<String> names) {
        int known = (int) names.stream()
                .filter(name -> QUESTION_COLUMNS.contains(name)
                        || ANSWER_COLUMNS.contains(name)
                        || OPTION_LIST_COLUMNS.contains(name)
                        || OPTION.matcher(name).matches())
                .count();
        // Two matches are not enough: a data row could contain the option "stem" and the answer "B".
        boolean hasEnoughMatches = known > 2
                || names.stream().anyMatch(name -> ANSWER_COLUMNS.contains(name) || OPTION_LIST_COLUMNS.contains(name));
        boolean isHeader = (hasEnoughMatches && QUESTION_COLUMNS.stream().anyMatch(names::contains))
                || (known > 4 && ANSWER_COLUMNS.stream().anyMatch(names::contains));
        return isHeader ? known : 0;
    }

    static ChoiceColumns of(BenchmarkRows.Row row) throws InvalidTaskData {
        Map<String, String> remaining = new LinkedHashMap<>();
        for (Map.Entry<String, JsonNode> field : row.fields().properties()) {
            String normalized = NormalizedKeys.normalize(field.getKey());
            String baseName = normalized.replaceFirst("_\\(column_[0-9]+\\)$", "");
            if (remaining.containsKey(baseName)
                    && (hasRole(baseName) || OPTION.matcher(baseName).matches())) {
                throw new InvalidTaskData(
                        row.location() + ": two columns are named " + remaining.get(baseName) + "; rename one");
            }
            remaining.put(normalized, field.getKey());
        }
        List<String> order = remaining.keySet().stream()
                .filter(name -> !METADATA.matcher(name).matches())
                .toList();
        String question = removeFirstMatch(remaining, QUESTION_COLUMNS);
        String answer = removeFirstMatch(remaining, ANSWER_COLUMNS);
        // A "text" that repeats the question is a formatted copy of the row, and may show the answer.
        String formattedCopyColumn = question != null && containsQuestion(row, remaining.get("text"), question)
                ? remaining.remove("text")
                : null;
        List<String> passages = new ArrayList<>();
        for (String passage = removeFirstMatch(remaining, PASSAGE_COLUMNS);
                passage != null;
                passage = removeFirstMatch(remaining, PASSAGE_COLUMNS)) {
            passages.add(passage);
        }
        String optionsColumn = removeFirstMatch(remaining, OPTION_LIST_COLUMNS);
        SortedMap<Integer, String> options = new TreeMap<>();
        boolean oneBased = optionsColumn == null && takeOptions(row, remaining, options);
        List<String> candidateOptionColumns = order.stream()
                .dropWhile(name -> question == null || !name.equals(NormalizedKeys.normalize(question)))
                .takeWhile(name -> answer == null || !name.equals(NormalizedKeys.normalize(answer)))
                .filter(remaining::containsKey)
                .toList();
        if (optionsColumn == null && options.isEmpty() && candidateOptionColumns.size() == 4) {
            // Fallback: exactly four unrecognized columns between the question and the answer are taken as the options.
            candidateOptionColumns.forEach(name -> options.put(options.size(), remaining.remove(name)));
        }
        if (formattedCopyColumn != null) {
            remaining.put("text", formattedCopyColumn);
        }
        return new ChoiceColumns(
                question, passages, optionsColumn, options, oneBased, answer, List.copyOf(remaining.values()));
    }

    private static boolean containsQuestion(BenchmarkRows.Row row, String column, String question) {
        return column != null
                && row.fields()
                        .path(column)
                        .asText()
                        .contains(row.fields().path(question).asText().strip());
    }

    private static boolean hasRole(String name) {
        return QUESTION_COLUMNS.contains(name)
                || ANSWER_COLUMNS.contains(name)
                || PASSAGE_COLUMNS.contains(name)
                || OPTION_LIST_COLUMNS.contains(name);
    }

    private static String removeFirstMatch(Map<String, String> remaining, List<String> names) {
        return names.stream()
                .filter(remaining::containsKey)
                .findFirst()
                .map(remaining::remove)
                .orElse(null);
    }

    /** Moves the option columns into {@code options} and returns whether their names are numbered from 1. */
    private static boolean takeOptions(
            BenchmarkRows.Row row, Map<String, String> remaining, Map<Integer, String> options) throws InvalidTaskData {
        Map<String, String> labels = new LinkedHashMap<>();
        for (String name : remaining.keySet()) {
            Matcher option = OPTION.matcher(name);
            if (option.matches()) {
                labels.put(name, option.group(option.group(1) == null ? 2 : 1));
            }
        }
        if (labels.isEmpty()) {
            remaining.keySet().stream().filter(name -> name.matches("[0-9]")).forEach(name -> labels.put(name, name));
        }
        int indexBase = labels.containsValue("0") ? 0 : 1;
        boolean numbered = false;
        for (Map.Entry<String, String> label : labels.entrySet()) {
            numbered = Character.isDigit(label.getValue().charAt(0));
            int index = numbered
                    ? Integer.parseInt(label.getValue()) - indexBase
                    : label.getValue().charAt(0) - 'a';
            String name = remaining.remove(label.getKey());
            String other = options.put(index, name);
            if (other != null) {
                throw new InvalidTaskData(row.location() + ": the columns " + other + " and " + name
                        + " name the same option; remove one");
            }
        }
        return numbered && indexBase == 1;
    }
}
