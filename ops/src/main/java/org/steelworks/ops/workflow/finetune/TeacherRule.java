package org.steelworks.ops.workflow.finetune;

import java.util.Locale;

/** The choices of a fine-tuning that depend on its teacher. Pure. */
final class TeacherRule {
    /** Up to this weight, the given token stays the likeliest one of the student's target, whatever the teacher says. */
    private static final double EQUAL_WEIGHT = 0.5;

    private static final double LOW_WEIGHT = 0.1;

    /** Short answers, such as labels, leave few choices. A teacher with a higher loss on them does not know the task. */
    private static final double MAX_SHORT_ANSWER_LOSS = 0.5;

    /** @param reason completes "because" */
    record Weight(double value, String reason) {
        String line() {
            return "Weight: " + value + " for the teacher and " + (1 - value) + " for your data, because " + reason;
        }
    }

    /** The weight of a teacher whose held-out loss is unknown. */
    static final Weight UNMEASURED = new Weight(EQUAL_WEIGHT, "the teacher's held-out loss cannot be measured here");

    private TeacherRule() {}

    /**
     * Chooses the weight of the divergence on given text.
     *
     * @param teacherLoss the teacher's held-out loss
     * @param studentLoss the starting student's loss on the same tokens
     */
    static Weight weight(double teacherLoss, double studentLoss, boolean hasShortAnswers) {
        String loss = String.format(Locale.ROOT, "the teacher's held-out loss of %.3f", teacherLoss);
        String student = String.format(Locale.ROOT, "the student's %.3f", studentLoss);
        if (!(teacherLoss <= studentLoss)) {
            return new Weight(LOW_WEIGHT, loss + " is worse than " + student);
        }
        if (hasShortAnswers && teacherLoss > MAX_SHORT_ANSWER_LOSS) {
            return new Weight(LOW_WEIGHT, loss + " shows that it does not know your short answers");
        }
        return new Weight(EQUAL_WEIGHT, loss + " is no worse than " + student);
    }
}
