package org.steelworks.core.spec;

import java.util.List;
import java.util.Optional;

/**
 * A correction of a teacher's distribution. The probability of its end tokens at which the student does not stop goes to
 * the student's end token.
 *
 * @param from those tokens of the teacher, ascending; never empty
 * @param to the token with which the student ends an answer or a document
 */
public record EndTokenMove(List<Integer> from, int to) {
    public EndTokenMove {
        from = List.copyOf(from);
    }

    /**
     * Returns empty if the student stops at all end tokens of the teacher, or has no end token.
     *
     * @param studentEnds the tokens at which the student stops; it learns the first
     * @param sharedRows the number of ids that the LM heads of both models have
     */
    public static Optional<EndTokenMove> of(List<Integer> teacherEnds, List<Integer> studentEnds, int sharedRows) {
        List<Integer> from = teacherEnds.stream()
                .filter(id -> id >= 0 && id < sharedRows && !studentEnds.contains(id))
                .distinct()
                .sorted()
                .toList();
        return studentEnds.stream()
                .findFirst()
                .filter(to -> to >= 0 && to < sharedRows && !from.isEmpty())
                .map(to -> new EndTokenMove(from, to));
    }
}
