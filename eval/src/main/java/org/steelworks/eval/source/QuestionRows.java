package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.steelworks.data.clean.contamination.Question;
import org.steelworks.data.read.sheet.TableLayout;
import org.steelworks.eval.task.ClozeBenchmark;
import org.steelworks.text.chat.NormalizedKeys;

/**
 * Takes the question from a row of any built-in benchmark, as its authors wrote it and without a prompt's template.
 * Unlike an evaluation, it needs no answer, and accepts any number of options. Not thread-safe.
 */
final class QuestionRows {
    /** Finds the header of any benchmark's table. A table without one has the columns of MMLU. */
    static final TableLayout LAYOUT =
            new TableLayout(QuestionRows::headerScore, ChoiceColumns.LAYOUT.defaultColumns(), true);

    private final String benchmark;

    /** Rows mostly have the same fields, whose roles take longer to find than the rest of the work. */
    private final Map<List<String>, Columns> columnsByFields = new HashMap<>();

    /** @param names the fields' spellings by their normalized names */
    private record Columns(Map<String, String> names, ChoiceColumns choice) {}

    QuestionRows(String benchmark) {
        this.benchmark = benchmark;
    }

    private static int headerScore(Set<String> names) {
        int known = (int) names.stream()
                .filter(name -> ClozeRow.COLUMNS.contains(name) || HumanEvalFile.FIELDS.contains(name))
                .count();
        return Math.max(ChoiceColumns.LAYOUT.knownNameCounter().applyAsInt(names), known > 1 ? known : 0);
    }

    /** Returns empty if the row is not of a built-in benchmark, or its question is blank. */
    Optional<Question> read(BenchmarkRows.Row row) throws InvalidTaskData {
        Columns columns = columns(row);
        Fields fields = new Fields(row.fields(), columns.names());
        List<String> wordings = new ArrayList<>();
        List<String> options = new ArrayList<>();
        StringBuilder passage = new StringBuilder();
        if (fields.has("entry_point") && fields.has("prompt")) {
            String prompt = fields.text("prompt");
            wordings.add(prompt);
            // Copies often leave out the imports and helper functions.
            wordings.add(prompt.substring(Math.max(0, prompt.lastIndexOf("def " + fields.text("entry_point")))));
            options.add(fields.text("canonical_solution"));
        } else if (fields.has("ctx_a")) {
            String context = fields.text("ctx_a") + " " + fields.text("ctx_b");
            wordings.addAll(List.of(context, fields.text("ctx_a"), ClozeBenchmark.withoutMarkup(fields.text("ctx_a"))));
            passage.append(fields.text("activity_label"));
            addTexts(fields.get("endings"), options);
        } else if (fields.has("goal") && fields.has("sol1")) {
            options.addAll(List.of(fields.text("sol1"), fields.text("sol2")));
            wordings.add(fields.text("goal"));
            options.forEach(solution -> wordings.add(fields.text("goal") + " " + solution));
        } else if (fields.has("sentence") && fields.has("option1")) {
            options.addAll(List.of(fields.text("option1"), fields.text("option2")));
            wordings.add(fields.text("sentence"));
            options.forEach(option -> wordings.add(fields.text("sentence").replace("_", option)));
        } else if (columns.choice().question() != null) {
            ChoiceColumns choice = columns.choice();
            JsonNode question = row.fields().get(choice.question());
            JsonNode nested = question.asText().startsWith("{") ? ClozeRow.parseNested(question) : question;
            wordings.add(nested.has("stem") ? nested.get("stem").asText("") : question.asText(""));
            addTexts(
                    choice.optionsColumn() == null
                            ? nested.path("choices")
                            : row.fields().get(choice.optionsColumn()),
                    options);
            choice.options()
                    .values()
                    .forEach(name -> options.add(row.fields().get(name).asText("")));
            choice.passages()
                    .forEach(name ->
                            passage.append(row.fields().get(name).asText("")).append('\n'));
            if (options.isEmpty()) {
                if (!fields.has("question")) {
                    return Optional.empty();
                }
                options.add(
                        choice.answer() == null
                                ? ""
                                : row.fields().get(choice.answer()).asText(""));
            }
        }
        return wordings.isEmpty() || wordings.get(0).isBlank()
                ? Optional.empty()
                : Optional.of(new Question(benchmark, row.location(), wordings, passage.toString(), options));
    }

    /** Whether a row has the columns that {@link #LAYOUT} gives to any table without a known header, but is not of MMLU. */
    static boolean hasUnknownHeader(JsonNode row) {
        List<String> names = new ArrayList<>();
        row.fieldNames().forEachRemaining(names::add);
        return names.equals(LAYOUT.defaultColumns())
                && row.get("answer").asText().strip().length() > "(A)".length()
                && List.of("A", "B", "C", "D").stream()
                        .noneMatch(option -> row.get(option).equals(row.get("answer")));
    }

    private Columns columns(BenchmarkRows.Row row) throws InvalidTaskData {
        List<String> fields = new ArrayList<>();
        row.fields().fieldNames().forEachRemaining(fields::add);
        Columns columns = columnsByFields.get(fields);
        if (columns == null) {
            Map<String, String> names = new HashMap<>();
            fields.forEach(name -> names.putIfAbsent(NormalizedKeys.normalize(name), name));
            columns = new Columns(names, ChoiceColumns.of(row));
            columnsByFields.put(fields, columns);
        }
        return columns;
    }

    /** Adds the options of a list of texts or of objects, of a map from letters, or of {@code {"text": […]}}. */
    private static void addTexts(JsonNode cell, List<String> options) {
        JsonNode list = ClozeRow.parseNested(cell);
        for (JsonNode option : list.path("text").isArray() ? list.get("text") : list) {
            options.add((option.isObject() ? option.path("text") : option).asText(""));
        }
    }

    private record Fields(JsonNode row, Map<String, String> names) {
        boolean has(String name) {
            return names.containsKey(name);
        }

        JsonNode get(String name) {
            return row.path(names.getOrDefault(name, name));
        }

        String text(String name) {
            return get(name).asText("");
        }
    }
}
