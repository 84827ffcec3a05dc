package org.steelworks.eval.task.answer;

import static org.steelworks.eval.task.answer.LetterRules.gap;

/** Extracts the chosen letter from a Chinese response to a C-Eval question. */
public final class CevalAnswer {
    private static final String END = "(?:[)。.，,．、A-D：:）]|$)";
    private static final String MARK = "[是选为：:】]";
    private static final String GOOD = "(?:正确|对[的，。：]|符合)";
    private static final String FINAL = "最终答案";
    /** Question fragments up to this length are too common to count as a repetition of the question. */
    private static final int REPEATED = 4;

    private static final LetterRules SAID = new LetterRules()
            .add(
                    "answer is X",
                    "(?:选(?:择|定)?[：:]?\\s*|(?:答案|选项)(?!" + gap(10) + "[不非]" + gap(10) + MARK + ")" + gap(10) + MARK
                            + gap(10) + ")([A-D])(?:选项)?" + END)
            .add("X is right", "([A-D])(?:选?项)?(?!" + gap(4) + "[不非]" + gap(4) + GOOD + ")" + gap(4) + GOOD)
            .add("begins with X", "^[(（]?([A-D])(?:[。)）.，,．：:]|$)");
    private static final LetterRules CONCLUDED =
            new LetterRules().add("final answer is X", "最终答案是" + gap(10) + "([A-D])(?:选项)?" + END);
    private static final LetterRules FIRST = new LetterRules().add("first letter", "(?<![a-zA-Z])([A-D])(?![a-zA-Z=])");

    private CevalAnswer() {}

    /**
     * @param response the generated text
     * @param reasoned whether the prompt asked for a chain of thought. If so, only the text after the last "final
     *     answer" is used.
     */
    public static Found of(String response, ChoiceItem item, boolean reasoned) {
        int last = reasoned ? response.lastIndexOf(FINAL) : -1;
        String answer = last < 0 ? response : "答案" + response.substring(last + FINAL.length());
        String text = OptionTexts.toLetters(
                withoutQuestion(answer, item.question()),
                item.options(),
                option -> OptionTexts.withoutEnd(option, '。'),
                0);
        return SAID.find(text)
                .or(() -> CONCLUDED.find(text))
                .or(() -> FIRST.find(text))
                .orElseGet(() -> Similarity.closest(text, item));
    }

    /** Extracts the letter without preprocessing the text and without special handling of "final answer". */
    public static Found asItStands(String text, ChoiceItem item) {
        return SAID.find(text).or(() -> FIRST.find(text)).orElseGet(() -> Similarity.closest(text, item));
    }

    /**
     * Models often repeat a question with its blank filled in. Replaces the text before the blank with an answer marker
     * and removes the text after it.
     */
    private static String withoutQuestion(String answer, String question) {
        String whole = OptionTexts.withoutEnd(question, '。');
        String[] pieces = whole.substring(whole.lastIndexOf('。') + 1).split("_", -1);
        String before = pieces[0];
        String after = pieces[pieces.length - 1];
        String text = isLong(before) ? answer.replace(before, "答案是") : answer;
        return isLong(after) ? text.replace(after, "") : text;
    }

    private static boolean isLong(String piece) {
        String core = piece.strip();
        return core.codePointCount(0, core.length()) > REPEATED;
    }
}
