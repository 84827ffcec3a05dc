package org.steelworks.ops.run.finetune;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.data.finetune.row.ProgramInput;
import org.steelworks.eval.task.answer.ChoiceItem;
import org.steelworks.eval.task.answer.FinalAnswer;
import org.steelworks.eval.task.reward.AnswerKey;

/** Reads the fields that rewards need from a prompt's row: {@code answer}, or the columns of Steel-LLM's datasets. */
record RewardRow(ObjectNode fields) {
    private static final List<String> OPTIONS = List.of("choice_list", "options", "choices");

    /**
     * The field with the canonical form of the reference answer. It is added when a run's examples are tokenized, so
     * existing runs without it keep their rewards.
     */
    static final String CANONICAL = "steelworks_canonical_answer";

    /**
     * The field that selects the current scoring. The rows of earlier releases lack it, and keep their rewards: a rule
     * also sees the reasoning, and a program gets no {@code cut_off}, and null for a list or object in {@code answer}.
     */
    private static final String SCORING = "steelworks_scoring";

    /** Rows before version 3 keep an end token that is not special in the answer's text, and ignore listed tokens. */
    private static final int SCORING_VERSION = 3;

    /** Returns a copy of a row that was just read, with the current scoring. */
    static RewardRow current(ObjectNode fields) {
        return new RewardRow(fields.deepCopy().put(SCORING, SCORING_VERSION));
    }

    static ObjectNode withEarlierScoring(ObjectNode fields) {
        return fields.deepCopy().without(SCORING);
    }

    boolean hasCurrentScoring() {
        return fields.has(SCORING);
    }

    /** Whether the tokens that only {@code tokenizer_config.json} lists are decoded. */
    boolean knowsListedTokens() {
        return fields.path(SCORING).asInt() >= SCORING_VERSION;
    }

    boolean dropsEndToken() {
        return fields.path(SCORING).asInt() >= SCORING_VERSION;
    }

    /** @throws IllegalArgumentException if the text is not a JSON object */
    static RewardRow of(String json) {
        try {
            if (JSON.readTree(json) instanceof ObjectNode fields) {
                return new RewardRow(fields);
            }
            throw new IllegalArgumentException("the row is not a JSON object: " + json);
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException("the row is not valid JSON: " + e.getOriginalMessage(), e);
        }
    }

    private JsonNode answer() {
        return Stream.of(
                        fields.path("answer"),
                        fields.path("reward_model").path("ground_truth"),
                        fields.path("ground_truth"))
                .filter(JsonNode::isValueNode)
                .filter(value -> !value.isNull())
                .findFirst()
                .orElse(NullNode.getInstance());
    }

    /** The reference answer and its options, or empty if the row has no answer. */
    Optional<AnswerKey> referenceAnswer() {
        JsonNode answer = answer();
        String text = hasCurrentScoring() ? FinalAnswer.of(answer.asText()) : answer.asText();
        return answer.isNull() ? Optional.empty() : Optional.of(new AnswerKey(text, options()));
    }

    /** Returns the canonical form of the reference answer, or empty if the row stores none. */
    Optional<AnswerKey> canonicalReferenceAnswer() {
        return Optional.ofNullable(fields.path(CANONICAL).textValue()).map(answer -> new AnswerKey(answer, options()));
    }

    /** The paths of the fields that hold the options. */
    List<String> optionFields() {
        return Stream.concat(OPTIONS.stream().map(name -> "extra_info." + name), OPTIONS.stream())
                .filter(path -> at(path).isArray())
                .findFirst()
                .map(List::of)
                .orElse(
                        ChoiceItem.LETTERS.stream()
                                        .allMatch(letter -> at(letter).isValueNode())
                                ? ChoiceItem.LETTERS
                                : List.of());
    }

    private JsonNode at(String path) {
        return fields.at("/" + path.replace('.', '/'));
    }

    private List<String> options() {
        List<String> paths = optionFields();
        return paths.size() == 1
                ? texts(at(paths.get(0)))
                : paths.stream().map(path -> at(path).asText()).toList();
    }

    private static List<String> texts(JsonNode array) {
        List<String> texts = new ArrayList<>();
        array.forEach(text -> texts.add(text.asText()));
        return texts;
    }

    /** The row's prompt, or empty if it is not a plain string. */
    Optional<String> prompt() {
        return Optional.of(fields.path("prompt")).filter(JsonNode::isTextual).map(JsonNode::asText);
    }

    /** Builds a reward program's input for a single answer. A row's own {@code messages} keeps its value. */
    RewardLine line(String prompt, String completion, boolean isCutOff) {
        ObjectNode line = input(prompt, completion, isCutOff);

        ProgramInput.add(
                line,
                line.has(ProgramInput.MESSAGES) ? ProgramInput.CONVERSATION : ProgramInput.MESSAGES,
                RowMessages.with(RowMessages.of(fields, prompt), "assistant", completion));
        return RewardLine.withId(line);
    }

    /** Builds the input of earlier releases, which has no id and no conversation. */
    RewardLine earlierLine(String prompt, String completion, boolean isCutOff) {
        return RewardLine.withoutId(input(prompt, completion, isCutOff));
    }

    /** Builds a reward program's input for an episode. */
    RewardLine line(String prompt, String completion, boolean isCutOff, ArrayNode messages) {
        ObjectNode line = current(fields).input(prompt, completion, isCutOff);
        ProgramInput.add(line, ProgramInput.MESSAGES, messages);
        return RewardLine.withId(line);
    }

    /** Returns all fields of the row, plus the prompt, completion and answer. */
    private ObjectNode input(String prompt, String completion, boolean isCutOff) {
        ObjectNode line = fields.deepCopy().without(EpisodeRow.FIELD);
        line.put(ProgramInput.PROMPT, prompt).put(ProgramInput.COMPLETION, completion);
        if (hasCurrentScoring()) {
            line.set(ProgramInput.ANSWER, fields.get(ProgramInput.ANSWER));
            line.put(ProgramInput.CUT_OFF, isCutOff).remove(SCORING);
        } else {
            line.set(ProgramInput.ANSWER, answer());
        }
        return line;
    }
}
