package org.steelworks.eval.compare;

import java.util.List;
import org.steelworks.core.reason.Reason;

/**
 * The comparison of two models on one task, subject or group.
 *
 * @param group whether this row aggregates other tasks
 * @param metric the metric of the scores, such as {@code acc}
 * @param first the first model's score in its own evaluation, or null if it has none
 * @param second the second model's score, or null if it has none
 * @param tally the outcomes of the shared questions
 * @param differentPrompts the number of shared questions whose prompts differ
 * @param differences the task settings that differ
 * @param remarks further notes for the user, one sentence each
 */
public record ComparedTask(
        String name,
        boolean group,
        String metric,
        Double first,
        Double second,
        Tally tally,
        long differentPrompts,
        List<Difference> differences,
        List<Reason> remarks) {
    public ComparedTask {
        differences = List.copyOf(differences);
        remarks = List.copyOf(remarks);
    }

    /** Whether both evaluations used the same settings and prompts, so that their scores are comparable. */
    public boolean isComparable() {
        return differences.isEmpty() && differentPrompts == 0;
    }
}
