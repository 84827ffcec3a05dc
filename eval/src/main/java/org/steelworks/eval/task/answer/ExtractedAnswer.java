package org.steelworks.eval.task.answer;

/**
 * An answer extracted from a response.
 *
 * @param answer a letter, a number as written, or code
 * @param rule the name of the rule that matched, for auditing the verdict
 */
public record ExtractedAnswer(String answer, String rule) {
    /** Whether a rule matched. Otherwise the answer is an arbitrary fallback. */
    public boolean found() {
        return !rule.equals(Similarity.NONE);
    }

    /** Whether the answer was chosen only by its similarity to the response. */
    public boolean guessed() {
        return rule.equals(Similarity.MOST_SIMILAR);
    }
}
