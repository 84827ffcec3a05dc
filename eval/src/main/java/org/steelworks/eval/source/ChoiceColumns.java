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
 * @param list the column that lists all options, or null if each option has its own column
 * @param options the option columns by 0-based index, possibly more than four
 * @param countsFromOne whether the option columns are numbered from 1
 * @param answer the answer column, or null
 * @param unused all other columns
 */
record ChoiceColumns(
        String question,
        List<String> passages,
        String list,
        SortedMap<Integer, String> options,
        boolean countsFromOne,
        String answer,
        List<String> unused) {
    /** The original MMLU files have no header. Their options may be "A" to "D", so those names alone are not a header. */
    static final TableLayout LAYOUT =
            new TableLayout(ChoiceColumns::knownNames, List.of("question", "A", "B", "C", "D", "answer"), true);

    private static final List<String> QUESTIONS =
            List.of("question", "question_text", "question_stem", "stem", "query", "prompt", "问题", "题目", "题干");
    private static final List<String> ANSWERS = List.of(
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
    private static final List<String> PASSAGES = List.of(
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
    private static final List<String> LISTS = List.of("choices", "options", "选项");
    /** Columns that are never treated as options, regardless of their position. */
    private static final Pattern METADATA = Pattern.compile(
            "id|index|idx|no|subject|category|topic|level|difficulty|source|explanation|hint|notes?|column_[0-9]+|unnamed.*");

    private static final Pattern OPTION = Pattern.compile(
            "\\(?([a-j])[.)]?(?:_?选?项)?|(?:options?|choices?|opt?|answer|ans|选项|答案)[_.]?([a-j]|0|[1-9][0-9]?)");

    private static int knownNames(Set<String> names) {
        int known = (int) names.stream()
                .filter(name -> QUESTIONS.contains(name)
                        || ANSWERS.contains(name)
                        || LISTS.contains(name)
                        || OPTION.matcher(name).matches())
                .count();
        // Two matches are not enough: a data row could contain the option "stem" and the answer "B".
        boolean hasMore = known > 2 || names.stream().anyMatch(name -> ANSWERS.contains(name) || LISTS.contains(name));
        boolean isHeader = (hasMore && QUESTIONS.stream().anyMatch(names::contains))
                || (known > 4 && ANSWERS.stream().anyMatch(names::contains));
        return isHeader ? known : 0;
    }

    static ChoiceColumns of(BenchmarkRows.Row row) throws InvalidTaskData {
        Map<String, String> remaining = new LinkedHashMap<>();
        for (Map.Entry<String, JsonNode> field : row.fields().properties()) {
            String plain = NormalizedKeys.normalize(field.getKey());
            String repeated = plain.replaceFirst("_\\(column_[0-9]+\\)$", "");
            if (remaining.containsKey(repeated)
                    && (hasRole(repeated) || OPTION.matcher(repeated).matches())) {
                throw new InvalidTaskData(
                        row.where() + ": two columns are named " + remaining.get(repeated) + "; rename one");
            }
            remaining.put(plain, field.getKey());
        }
        List<String> order = remaining.keySet().stream()
                .filter(name -> !METADATA.matcher(name).matches())
                .toList();
        String question = take(remaining, QUESTIONS);
        String answer = take(remaining, ANSWERS);
        // A "text" that repeats the question is a formatted copy of the row, and may show the answer.
        String copy =
                question != null && repeats(row, remaining.get("text"), question) ? remaining.remove("text") : null;
        List<String> passages = new ArrayList<>();
        for (String passage = take(remaining, PASSAGES); passage != null; passage = take(remaining, PASSAGES)) {
            passages.add(passage);
        }
        String list = take(remaining, LISTS);
        SortedMap<Integer, String> options = new TreeMap<>();
        boolean countsFromOne = list == null && takeOptions(row, remaining, options);
        List<String> between = order.stream()
                .dropWhile(name -> question == null || !name.equals(NormalizedKeys.normalize(question)))
                .takeWhile(name -> answer == null || !name.equals(NormalizedKeys.normalize(answer)))
                .filter(remaining::containsKey)
                .toList();
        if (list == null && options.isEmpty() && between.size() == 4) {
            // Fallback: exactly four unrecognized columns between the question and the answer are taken as the options.
            between.forEach(name -> options.put(options.size(), remaining.remove(name)));
        }
        if (copy != null) {
            remaining.put("text", copy);
        }
        return new ChoiceColumns(
                question, passages, list, options, countsFromOne, answer, List.copyOf(remaining.values()));
    }

    private static boolean repeats(BenchmarkRows.Row row, String column, String question) {
        return column != null
                && row.fields()
                        .path(column)
                        .asText()
                        .contains(row.fields().path(question).asText().strip());
    }

    private static boolean hasRole(String name) {
        return QUESTIONS.contains(name) || ANSWERS.contains(name) || PASSAGES.contains(name) || LISTS.contains(name);
    }

    private static String take(Map<String, String> remaining, List<String> names) {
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
        int first = labels.containsValue("0") ? 0 : 1;
        boolean numbered = false;
        for (Map.Entry<String, String> label : labels.entrySet()) {
            numbered = Character.isDigit(label.getValue().charAt(0));
            int index = numbered
                    ? Integer.parseInt(label.getValue()) - first
                    : label.getValue().charAt(0) - 'a';
            String name = remaining.remove(label.getKey());
            String other = options.put(index, name);
            if (other != null) {
                throw new InvalidTaskData(
                        row.where() + ": the columns " + other + " and " + name + " name the same option; remove one");
            }
        }
        return numbered && first == 1;
    }
}
