package org.steelworks.eval.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * A question with the answers of two models.
 *
 * @param text the question text
 * @param options the choices, starting with A, or empty for a free-form question
 * @param reference the reference answer from the data set
 */
public record Question(
        String task,
        Outcome outcome,
        String text,
        List<String> options,
        String reference,
        Answer first,
        Answer second) {
    /** The maximum number of characters shown of a text, since a model's output can be very long. */
    static final int MAX_CHARS = 20_000;

    /**
     * One model's answer.
     *
     * @param extracted the extracted letter, number or program that was scored
     * @param rule the extraction rule that matched, or empty if the letters were scored by likelihood
     * @param randomlyGuessed whether no rule found a letter, so that a random one was used, which is the same for every model
     * @param response the full response, or empty if the letters were scored by likelihood
     */
    public record Answer(String extracted, String rule, boolean randomlyGuessed, String response) {}

    public Question {
        options = List.copyOf(options);
    }

    /** Builds a question from its lines in the two samples files. */
    static Question of(String task, Outcome outcome, JsonNode first, JsonNode second) {
        JsonNode doc = first.path("doc");
        List<String> options = new ArrayList<>();
        ChoiceItem.LETTERS.stream()
                .filter(doc::has)
                .forEach(letter -> options.add(truncate(doc.path(letter).asText())));
        doc.path("choices").forEach(option -> options.add(truncate(option.asText())));
        String reference = doc.path("gold").isInt()
                ? Character.toString('A' + Math.floorMod(doc.path("gold").intValue(), 26))
                : truncate(first.path("target").asText());
        String text = Stream.of("Question", "question", "prompt")
                .filter(doc::has)
                .findFirst()
                .map(name -> doc.path(name).asText())
                .orElseGet(doc::toString);
        return new Question(task, outcome, truncate(text), options, reference, answer(first), answer(second));
    }

    private static Answer answer(JsonNode line) {
        JsonNode response = line.path("resps").path(0).path(0);
        return new Answer(
                truncate(line.path("prediction").asText()),
                line.path("rule").asText(),
                line.path("no_answer").asDouble() > 0 && line.path("doc").has(ChoiceItem.LETTERS.get(0)),
                response.isTextual() ? truncate(response.asText()) : "");
    }

    private static String truncate(String text) {
        return text.length() <= MAX_CHARS
                ? text
                : text.substring(0, text.offsetByCodePoints(0, text.codePointCount(0, MAX_CHARS) - 1)) + "…";
    }
}
