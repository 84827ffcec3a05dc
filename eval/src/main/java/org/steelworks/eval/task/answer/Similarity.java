package org.steelworks.eval.task.answer;

import java.util.List;

/** Picks the most similar option for a response that contains no letter. */
final class Similarity {
    /** The rule name for a response without a recognizable answer. */
    static final String NONE = "no answer found";
    /** The rule name for an option chosen by similarity. */
    static final String MOST_SIMILAR = "most similar option";

    private Similarity() {}

    /** Returns the most similar option. The first one wins a tie. */
    static ExtractedAnswer closest(String answer, ChoiceItem item) {
        List<String> options = item.options();
        int best = 0;
        double bestScore = 0;
        for (int option = 0; option < options.size(); option++) {
            double score = TextRatio.weighted(answer, options.get(option));
            if (score > bestScore) {
                bestScore = score;
                best = option;
            }
        }
        return new ExtractedAnswer(ChoiceItem.LETTERS.get(best), bestScore > 0 ? MOST_SIMILAR : NONE);
    }
}
