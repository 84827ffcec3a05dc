package org.steelworks.core.ledger;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reason.ReasonCode;

/** Whether a step computed again repeats what the ledger says of it. */
public final class ReplayRule {
    /** The answer and why. */
    public sealed interface Decision {
        String reason();
    }

    /** The replay gave what was recorded. */
    public record Repeats(String reason) implements Decision {}

    /** The replay gave something else: history and present do not belong together. */
    public record Differs(long step, String what) implements Decision {
        @Override
        public String reason() {
            return ReasonCode.STEP_DIFFERS.of(step, what).english();
        }
    }

    private ReplayRule() {}

    /** Compares every field; weights only where both records carry their digest. */
    public static Decision decide(StepRecord recorded, StepRecord replayed) {
        List<String> differences = new ArrayList<>();
        compare(differences, "step", recorded.step(), replayed.step());
        compare(
                differences,
                "outcome",
                recorded.outcome().key(),
                replayed.outcome().key());
        if (recorded.answers() != null && replayed.answers() != null) {
            compareAnswers(differences, recorded.answers(), replayed.answers());
        }
        compare(differences, "gradient digest", recorded.gradient(), replayed.gradient());
        boolean weightsKnown = recorded.weights() != null && replayed.weights() != null;
        if (weightsKnown) {
            compare(differences, "weights digest", recorded.weights(), replayed.weights());
        }
        compare(differences, "first sample", recorded.firstSample(), replayed.firstSample());
        compare(differences, "end sample", recorded.endSample(), replayed.endSample());
        if (differences.isEmpty()) {
            return new Repeats("step " + recorded.step() + " repeats the ledger: outcome, gradient digest"
                    + (weightsKnown ? ", weights digest" : "") + " and samples are equal");
        }
        return new Differs(recorded.step(), String.join("; ", differences));
    }

    /** Equal answers with other rewards have one cause. */
    private static void compareAnswers(List<String> differences, Digest128 recorded, Digest128 replayed) {
        boolean same = recorded.high() == replayed.high();
        if (same && recorded.low() != replayed.low()) {
            differences.add("the model generated the same answers but they got different rewards, so grpo.reward is"
                    + " not a pure function of prompt and answer: the program is random, or depends on a clock,"
                    + " a file or the order of questions");
        } else {
            compare(differences, "digest of answers", recorded, replayed);
        }
    }

    private static void compare(List<String> differences, String item, Object recorded, Object replayed) {
        if (!recorded.equals(replayed)) {
            differences.add(item + " was " + recorded + ", now " + replayed);
        }
    }
}
