package org.steelworks.eval.run;

import java.nio.file.Path;
import java.util.Map;
import org.steelworks.core.spec.FieldRole;
import org.steelworks.eval.episode.EpisodeEnvironment;

/**
 * The options of the task {@code examples}.
 *
 * @param columns the columns specified by the user. The others are detected.
 * @param classes whether answers are constrained to the model's classes
 * @param baseline the training data of a bag-of-words baseline, or null for none
 * @param environment the environment in which each row starts an episode, or null for single answers
 */
public record ExampleOptions(
        Map<FieldRole, String> columns, boolean classes, Path baseline, EpisodeEnvironment environment) {
    public static final ExampleOptions DEFAULT = new ExampleOptions(Map.of(), false, null);

    public ExampleOptions {
        columns = Map.copyOf(columns);
        if (baseline != null && !classes) {
            throw new IllegalArgumentException("--baseline trains a classifier: add --classes, or omit --baseline");
        }
    }

    /** Creates the options of single answers. */
    public ExampleOptions(Map<FieldRole, String> columns, boolean classes, Path baseline) {
        this(columns, classes, baseline, null);
    }
}
