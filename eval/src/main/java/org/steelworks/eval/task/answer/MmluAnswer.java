package org.steelworks.eval.task.answer;

import static org.steelworks.eval.task.answer.LetterRules.gap;

import java.util.Optional;
import java.util.regex.Pattern;

/** Extracts the chosen letter from an English response to an MMLU question. */
public final class MmluAnswer {
    private static final String NOT = "(?:n't|not)";

    private static final LetterRules RULES = new LetterRules()
            .add(
                    "answer is X",
                    "(?:[Cc]hoose|(?:[Aa]nswer|[Cc]hoice)(?!" + gap(20) + NOT + ")" + gap(10) + "\\b(?:is|:|be)?\\b)"
                            + gap(20) + "\\b([A-D])\\b")
            .add(
                    "X is right",
                    "\\b([A-D])\\b(?!" + gap(8) + NOT + gap(5) + "(?:correct|right))" + gap(10)
                            + "\\b(?:correct|right)\\b")
            .add("begins with X", "^([A-D])(?:[.,:]|$)")
            .add("first letter", "(?<![a-zA-Z])([A-D])(?![a-zA-Z=])");

    private MmluAnswer() {}

    public static ExtractedAnswer of(String response, ChoiceItem item) {
        String text = OptionTexts.toLetters(
                response,
                item.options(),
                option -> OptionTexts.stripTrailing(option, '.'),
                Pattern.CASE_INSENSITIVE | Pattern.UNICODE_CASE);
        Optional<ExtractedAnswer> letter = RULES.find(text);
        return letter.orElseGet(() -> Similarity.closest(text, item));
    }
}
