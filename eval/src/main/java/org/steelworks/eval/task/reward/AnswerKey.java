package org.steelworks.eval.task.reward;

import java.util.List;

/**
 * The reference answer to a question.
 *
 * @param answer the answer as written in the data set
 * @param options the option texts, or empty if the row has none
 */
public record AnswerKey(String answer, List<String> options) {
    public AnswerKey {
        options = List.copyOf(options);
    }
}
