package org.steelworks.eval.task.answer;

import static org.steelworks.eval.task.answer.LetterRules.gap;

/** The letter that a Chinese answer to a question of C-Eval means. */
public final class CevalAnswer {
    private static final String END = "(?:[)。.，,．、A-D：:）]|$)";
    private static final String MARK = "[是选为：:】]";
    private static final String GOOD = "(?:正确|对[的，。：]|符合)";
    private static final String FINAL = "最终答案";
    /** What is shorter than this of a question is too common to be taken for its repetition. */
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
     * @param response what the model wrote
     * @param reasoned whether it was asked to think first, so that only what follows its last "final answer" counts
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

    /** The same of a text from which nothing is taken first, and in which a final answer is one like any other. */
    public static Found asItStands(String text, ChoiceItem item) {
        return SAID.find(text).or(() -> FIRST.find(text)).orElseGet(() -> Similarity.closest(text, item));
    }

    /** A question with a gap is often repeated with the gap filled: what stood around the gap says where the answer is. */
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
