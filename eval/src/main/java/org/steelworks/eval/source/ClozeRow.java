package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.finetune.row.CellLiteral;
import org.steelworks.eval.task.ClozeBenchmark;
import org.steelworks.eval.task.ClozeQuestion;
import org.steelworks.text.chat.NormalizedKeys;

/** Converts a row to a question. Accepts both the benchmark's original layout and the Hugging Face Hub layout. */
record ClozeRow(ClozeBenchmark benchmark, BenchmarkRows.Row row) {
    /** The columns by which a table's header is found. */
    static final List<String> COLUMNS = List.of(
            "activity_label",
            "ctx_a",
            "ctx_b",
            "endings",
            "label",
            "question",
            "question_stem",
            "choices",
            "answerkey",
            "goal",
            "sol1",
            "sol2",
            "sentence",
            "option1",
            "option2",
            "answer");

    /** @param label PIQA's label from the separate labels file, or null if the row contains it */
    ClozeQuestion question(String label) throws InvalidTaskData {
        return switch (benchmark) {
            case HELLASWAG -> {
                List<String> endings = texts("endings", field("endings"));
                yield ClozeBenchmark.hellaSwagQuestion(
                        text("activity_label"),
                        text("ctx_a"),
                        row.text("ctx_b"),
                        endings,
                        index("label", row.text("label"), 0, endings.size()));
            }
            case PIQA ->
                benchmark.question(
                        text("goal"),
                        List.of(text("sol1"), text("sol2")),
                        index("label", label == null ? row.text("label") : label, 0, 2));
            case WINOGRANDE -> {
                if (!text("sentence").contains("_")) {
                    throw invalid("its sentence has no _ for the gap");
                }
                yield ClozeBenchmark.winoGrandeQuestion(
                        text("sentence"),
                        List.of(text("option1"), text("option2")),
                        index("answer", row.text("answer"), 1, 2));
            }
            case ARC_EASY, ARC_CHALLENGE, OPENBOOKQA -> ai2Question();
        };
    }

    /**
     * Parses an ARC or OpenBookQA row. AI2's original layout nests a stem and a list of options under {@code question}.
     * The Hugging Face layout has parallel lists of texts and labels.
     */
    private ClozeQuestion ai2Question() throws InvalidTaskData {
        NormalizedKeys keys = NormalizedKeys.of(row.fields());
        String name = keys.hasAny(List.of("question_stem")) ? "question_stem" : "question";
        boolean isOriginalLayout =
                !keys.hasAny(List.of("choices")) && parseNested(field(name)).has("stem");
        JsonNode stem = isOriginalLayout ? parseNested(field(name)).path("stem") : field(name);
        JsonNode choices = isOriginalLayout ? parseNested(field(name)).path("choices") : parseNested(field("choices"));
        List<String> options = texts("choices.text", column(choices, "text"));
        List<String> labels = texts("choices.label", column(choices, "label"));
        if (!stem.isValueNode() || stem.asText().isBlank() || options.size() != labels.size()) {
            throw invalid("it needs a question, and a label for each option");
        }
        String answerLabel = text("answerkey").strip();
        if (!labels.contains(answerLabel)) {
            throw invalid("its answerKey is '" + answerLabel + "', not one of " + String.join(", ", labels));
        }
        return benchmark.question(stem.asText(), options, labels.indexOf(answerLabel));
    }

    private static JsonNode column(JsonNode choices, String name) {
        return choices.isArray()
                ? JsonNodeFactory.instance.arrayNode().addAll(choices.findValues(name))
                : choices.path(name);
    }

    /** Parses a list or object that a CSV or spreadsheet cell stores as text. Returns other values unchanged. */
    static JsonNode parseNested(JsonNode value) {
        JsonNode parsed = value.isTextual() ? CellLiteral.parse(value.textValue()) : null;
        return parsed == null ? value : parsed;
    }

    private List<String> texts(String name, JsonNode value) throws InvalidTaskData {
        JsonNode list = parseNested(value);
        List<String> texts = new ArrayList<>();
        for (JsonNode element : list) {
            if (element.isValueNode() && !element.isNull()) {
                texts.add(element.asText());
            }
        }
        if (!list.isArray() || texts.size() != list.size() || texts.size() < 2 || texts.size() > 26) {
            throw invalid("its " + name + " is not a list of 2 to 26 texts");
        }
        return texts;
    }

    private int index(String name, String value, int indexBase, int count) throws InvalidTaskData {
        String number = value.strip().replaceFirst("(\\.0+)?([eE]\\+?0+)?$", "");
        if (number.isEmpty() || number.equals("-1")) {
            throw new InvalidTaskData(row.location() + ": has no " + name
                    + ", so it cannot be scored; use a split whose"
                    + " answers are public"
                    + (benchmark == ClozeBenchmark.PIQA ? ", with its labels file, such as valid-labels.lst" : ""));
        }
        int index = number.matches("[0-9]{1,2}") ? Integer.parseInt(number) - indexBase : -1;
        if (index < 0 || index >= count) {
            throw invalid("its " + name + " is '" + value + "', not a number from " + indexBase + " to "
                    + (indexBase + count - 1));
        }
        return index;
    }

    private String text(String name) throws InvalidTaskData {
        JsonNode value = field(name);
        // Allow blank PIQA options (sol1, sol2), because lm-eval scores them as they are.
        if (!value.isValueNode() || (value.asText().isBlank() && !name.startsWith("sol"))) {
            throw invalid("its " + name + " is empty or not a text");
        }
        return value.asText();
    }

    private JsonNode field(String name) throws InvalidTaskData {
        JsonNode value = NormalizedKeys.of(row.fields()).first(List.of(name));
        if (value == null) {
            throw invalid("it has no field " + name);
        }
        return value;
    }

    private InvalidTaskData invalid(String reason) {
        return new InvalidTaskData(row.location() + ": is not a question of " + benchmark.key() + ", because " + reason
                + "; fix the row, or download the data set again");
    }
}
