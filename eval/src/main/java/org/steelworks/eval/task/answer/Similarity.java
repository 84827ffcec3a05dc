package org.steelworks.eval.task.answer;

import java.util.List;

/** Where an answer names no letter, the option whose text is most like it. */
final class Similarity {
    /** A verdict of nothing that the model said. */
    static final String NONE = "no answer found";
    /** A verdict of a letter that the model did not say. */
    static final String LIKEST = "most similar option";

    private Similarity() {}

    /** The first of equally similar ones. */
    static Found closest(String answer, ChoiceItem item) {
        List<String> options = item.options();
        int best = 0;
        double most = 0;
        for (int option = 0; option < options.size(); option++) {
            double alike = TextRatio.weighted(answer, options.get(option));
            if (alike > most) {
                most = alike;
                best = option;
            }
        }
        return new Found(ChoiceItem.LETTERS.get(best), most > 0 ? LIKEST : NONE);
    }
}
