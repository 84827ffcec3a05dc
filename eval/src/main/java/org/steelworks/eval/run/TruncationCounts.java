package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;

/**
 * Counts the prompts that were shortened to fit the context length.
 *
 * @param examples the number of prompts that lost few-shot examples
 * @param descriptions the number of prompts that lost the subject header
 * @param questions the number of prompts that lost the start of the question
 */
record TruncationCounts(long examples, long descriptions, long questions) {
    /**
     * This key and the next two record, per sample, the dropped examples, the dropped header and the question's
     * truncated characters.
     */
    static final String DROPPED_EXAMPLES_KEY = "examples_left_out";

    static final String DROPPED_HEADER_KEY = "description_left_out";
    static final String TRUNCATED_QUESTION_KEY = "question_cut";
    /** The key for the characters truncated from the longest option. It is written only if there are any. */
    static final String TRUNCATED_OPTIONS_KEY = "options_cut";

    static final TruncationCounts NONE = new TruncationCounts(0, 0, 0);

    static TruncationCounts of(List<ObjectNode> samples) {
        return new TruncationCounts(
                count(samples, DROPPED_EXAMPLES_KEY),
                count(samples, DROPPED_HEADER_KEY),
                count(samples, TRUNCATED_QUESTION_KEY));
    }

    private static long count(List<ObjectNode> samples, String key) {
        return samples.stream().filter(sample -> sample.path(key).asInt() > 0).count();
    }

    TruncationCounts plus(TruncationCounts other) {
        return new TruncationCounts(
                examples + other.examples, descriptions + other.descriptions, questions + other.questions);
    }

    /** Adds the counts to a task's settings. */
    void addTo(ObjectNode settings) {
        settings.put("samples_with_fewer_examples", examples);
        settings.put("samples_without_description", descriptions);
        settings.put("samples_cut", questions);
    }

    /** A note for the user, or empty if nothing was shortened. */
    Optional<String> note() {
        return equals(NONE)
                ? Optional.empty()
                : Optional.of("some questions are too long for the model: " + examples + " had fewer examples, "
                        + descriptions + " had no subject line, and " + questions
                        + " were truncated at the start; the samples files say which (" + DROPPED_EXAMPLES_KEY + ", "
                        + DROPPED_HEADER_KEY
                        + ", "
                        + TRUNCATED_QUESTION_KEY + ", " + TRUNCATED_OPTIONS_KEY + ")");
    }
}
