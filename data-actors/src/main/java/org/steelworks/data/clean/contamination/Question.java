package org.steelworks.data.clean.contamination;

import java.util.List;

/**
 * A question of a benchmark.
 *
 * @param location its file and row
 * @param wordings the forms in which a document may have it. The first is the question as the benchmark states it.
 * @param passage the text that it refers to, or empty
 * @param options the answers to choose from, or the only answer
 */
public record Question(String benchmark, String location, List<String> wordings, String passage, List<String> options) {
    public Question {
        wordings = List.copyOf(wordings);
        options = List.copyOf(options);
    }
}
