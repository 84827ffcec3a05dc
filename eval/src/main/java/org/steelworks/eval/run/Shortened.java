package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import java.util.Optional;

/**
 * Questions of a task that were too long for the model.
 *
 * @param examples how many were asked with fewer examples than the others
 * @param descriptions how many without the line that names the subject
 * @param questions how many lack their beginning
 */
record Shortened(long examples, long descriptions, long questions) {
    /** In the line of a sample: examples left out, whether the first line is, and characters that the question lacks. */
    static final String EXAMPLES = "examples_left_out";

    static final String DESCRIPTION = "description_left_out";
    static final String QUESTION = "question_cut";
    /** Characters that the longest option lacks; only where there are some. */
    static final String OPTIONS = "options_cut";

    static final Shortened NONE = new Shortened(0, 0, 0);

    static Shortened of(List<ObjectNode> samples) {
        return new Shortened(count(samples, EXAMPLES), count(samples, DESCRIPTION), count(samples, QUESTION));
    }

    private static long count(List<ObjectNode> samples, String key) {
        return samples.stream().filter(sample -> sample.path(key).asInt() > 0).count();
    }

    Shortened plus(Shortened other) {
        return new Shortened(examples + other.examples, descriptions + other.descriptions, questions + other.questions);
    }

    /** Says so in the settings of a task. */
    void describe(ObjectNode settings) {
        settings.put("samples_with_fewer_examples", examples);
        settings.put("samples_without_description", descriptions);
        settings.put("samples_cut", questions);
    }

    /** What a user is told, if there is something to tell. */
    Optional<String> note() {
        return equals(NONE)
                ? Optional.empty()
                : Optional.of("some questions are too long for the model: " + examples + " had fewer examples, "
                        + descriptions + " had no subject line, and " + questions
                        + " were truncated at the start; the samples files say which (" + EXAMPLES + ", " + DESCRIPTION
                        + ", "
                        + QUESTION + ", " + OPTIONS + ")");
    }
}
