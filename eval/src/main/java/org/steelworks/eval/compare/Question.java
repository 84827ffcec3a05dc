package org.steelworks.eval.compare;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.steelworks.eval.task.answer.ChoiceItem;

/**
 * A question with what two models answered.
 *
 * @param text of the question
 * @param options from A on; empty where an answer is free
 * @param right the right answer, as the data have it
 */
public record Question(
        String task, Outcome outcome, String text, List<String> options, String right, Answer first, Answer second) {
    /** Characters of a text that are shown; a model may write on without end. */
    static final int LONGEST = 20_000;

    /**
     * What a model answered.
     *
     * @param found the letter, number or program that counts
     * @param rule that found it; empty where letters were compared
     * @param drawn whether no rule found a letter, so that one was drawn, the same for every model
     * @param said the whole answer; empty where letters were compared
     */
    public record Answer(String found, String rule, boolean drawn, String said) {}

    public Question {
        options = List.copyOf(options);
    }

    /** From the lines of the two samples files. */
    static Question of(String task, Outcome outcome, JsonNode first, JsonNode second) {
        JsonNode doc = first.path("doc");
        List<String> options = new ArrayList<>();
        ChoiceItem.LETTERS.stream()
                .filter(doc::has)
                .forEach(letter -> options.add(cut(doc.path(letter).asText())));
        doc.path("choices").forEach(option -> options.add(cut(option.asText())));
        String right = doc.path("gold").isInt()
                ? Character.toString('A' + Math.floorMod(doc.path("gold").intValue(), 26))
                : cut(first.path("target").asText());
        String text = Stream.of("Question", "question", "prompt")
                .filter(doc::has)
                .findFirst()
                .map(name -> doc.path(name).asText())
                .orElseGet(doc::toString);
        return new Question(task, outcome, cut(text), options, right, answer(first), answer(second));
    }

    private static Answer answer(JsonNode line) {
        JsonNode said = line.path("resps").path(0).path(0);
        return new Answer(
                cut(line.path("prediction").asText()),
                line.path("rule").asText(),
                line.path("no_answer").asDouble() > 0 && line.path("doc").has(ChoiceItem.LETTERS.get(0)),
                said.isTextual() ? cut(said.asText()) : "");
    }

    private static String cut(String text) {
        return text.length() <= LONGEST
                ? text
                : text.substring(0, text.offsetByCodePoints(0, text.codePointCount(0, LONGEST) - 1)) + "…";
    }
}
