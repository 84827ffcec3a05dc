package org.steelworks.ops.run.report;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.core.json.SnakeCase;

/**
 * How the model of a run's best step compares with the starting model.
 *
 * @param validated whether the step has the best of all validations, also of those without a checkpoint
 * @param hasClasses whether the answers are one of a fixed set of classes
 * @param lines the examples and scores for a terminal
 * @param measured the scores and all answers, as fields of {@code summary.json}
 */
@SnakeCase
public record Comparison(
        long step,
        long steps,
        boolean validated,
        boolean worse,
        boolean hasClasses,
        List<String> lines,
        ObjectNode measured) {}
