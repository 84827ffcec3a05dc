package org.steelworks.eval.task.answer;

import static org.steelworks.eval.task.answer.LetterRules.gap;

/** Extracts the chosen letter from a Chinese response to a C-Eval question. */
public final class CevalAnswer {
    private static final String END = "(?:[)。.，,．、A-D：:）]|$)";
    private static final String MARK = "[是选为：:】]";
    private static final String CORRECT = "(?:正确|对[的，。：]|符合)";
    private static final String FINAL = "最终答案";
    /** Question fragments up to this length are too common to count as a repetition of the question. */
    private static final int MAX_COMMON_FRAGMENT = 4;

    private static final LetterRules EXPLICIT_RULES = new LetterRules()
            .add(
                    "answer is X",
                    "(?:选(?:择|定)?[：:]?\\s*|(?:答案|选项)(?!" + gap(10) + "[不非]" + gap(10) + MARK + ")" + gap(10) + MARK
                            + gap(10) + ")([A-D])(?:选项)?" + END)
            .add("X is right", "([A-D])(?:选?项)?(?!" + gap(4) + "[不非]" + gap(4) + CORRECT + ")" + gap(4) + CORRECT)
            .add("begins with X", "^[(（]?([A-D])(?:[。)）.，,．：:]|$)");
    private static final LetterRules FINAL_ANSWER_RULES =
            new LetterRules().add("final answer is X", "最终答案是" + gap(10) + "([A-D])(?:选项)?" + END);
    private static final LetterRules FIRST_LETTER_RULES =
            new LetterRules().add("first letter", "(?<![a-zA-Z])([A-D])(?![a-zA-Z=])");

    private CevalAnswer() {}

    /**
     * @param response the generated text
     * @param chainOfThought whether the prompt asked for a chain of thought. If so, only the text after the last "final
     *     answer" is used.
     */
    public static ExtractedAnswer of(String response, ChoiceItem item, boolean chainOfThought) {
        int last = chainOfThought ? response.lastIndexOf(FINAL) : -1;
        String answer = last < 0 ? response : "答案" + response.substring(last + FINAL.length());
        String text = OptionTexts.toLetters(
                withoutQuestion(answer, item.question()),
                item.options(),
                option -> OptionTexts.stripTrailing(option, '。'),
                0);
        return EXPLICIT_RULES
                .find(text)
                .or(() -> FINAL_ANSWER_RULES.find(text))
                .or(() -> FIRST_LETTER_RULES.find(text))
                .orElseGet(() -> Similarity.closest(text, item));
    }

    /** Extracts the letter without preprocessing the text and without special handling of "final answer". */
    public static ExtractedAnswer ofRawText(String text, ChoiceItem item) {
        return EXPLICIT_RULES
                .find(text)
                .or(() -> FIRST_LETTER_RULES.find(text))
                .orElseGet(() -> Similarity.closest(text, item));
    }

    /**
     * Models often repeat a question with its blank filled in. Replaces the text before the blank with an answer marker
     * and removes the text after it.
     */
    private static String withoutQuestion(String answer, String question) {
        String trimmed = OptionTexts.stripTrailing(question, '。');
        String[] pieces = trimmed.substring(trimmed.lastIndexOf('。') + 1).split("_", -1);
        String before = pieces[0];
        String after = pieces[pieces.length - 1];
        String text = isLong(before) ? answer.replace(before, "答案是") : answer;
        return isLong(after) ? text.replace(after, "") : text;
    }

    private static boolean isLong(String piece) {
        String stripped = piece.strip();
        return stripped.codePointCount(0, stripped.length()) > MAX_COMMON_FRAGMENT;
    }
}
