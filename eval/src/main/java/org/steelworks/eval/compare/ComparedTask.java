package org.steelworks.eval.compare;

import java.util.List;
import org.steelworks.core.reason.Reason;

/**
 * Two models in one task, in one subject of it or in a group of them.
 *
 * @param group whether it stands for others
 * @param metric of the scores, such as {@code acc}
 * @param first score of the first model in its own evaluation; null where it has none
 * @param second score of the second one
 * @param tally over the questions that both were asked
 * @param otherPrompts of these, how many were asked in other words
 * @param differences in the way of asking
 * @param remarks what else a reader should know, a sentence each
 */
public record ComparedTask(
        String name,
        boolean group,
        String metric,
        Double first,
        Double second,
        Tally tally,
        long otherPrompts,
        List<Difference> differences,
        List<Reason> remarks) {
    public ComparedTask {
        differences = List.copyOf(differences);
        remarks = List.copyOf(remarks);
    }

    /** Whether both were asked in the same way, so that their numbers can be compared. */
    public boolean askedAlike() {
        return differences.isEmpty() && otherPrompts == 0;
    }
}
