package org.steelworks.core.ledger;

import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.reason.ReasonCode;

/** Checks whether a recomputed step matches its ledger entry. */
public final class ReplayRule {
    /** The result, with an explanation. */
    public sealed interface Decision {
        String reason();
    }

    /** The replay matches the ledger. */
    public record Matches(String reason) implements Decision {}

    /** The replay differs, so the current run does not reproduce the recorded history. */
    public record Differs(long step, String differences) implements Decision {
        @Override
        public String reason() {
            return ReasonCode.STEP_DIFFERS.of(step, differences).english();
        }
    }

    private ReplayRule() {}

    /** Compares all fields. Weight digests are compared only if both records have one. */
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
            return new Matches("step " + recorded.step() + " repeats the ledger: outcome, gradient digest"
                    + (weightsKnown ? ", weights digest" : "") + " and samples are equal");
        }
        return new Differs(recorded.step(), String.join("; ", differences));
    }

    /**
     * Compares the digests of the generated completions (high half) and their rewards (low half). Equal completions
     * with different rewards mean a nondeterministic reward function whose rewards are not in the record.
     */
    private static void compareAnswers(List<String> differences, Digest128 recorded, Digest128 replayed) {
        boolean sameCompletions = recorded.high() == replayed.high();
        if (sameCompletions && recorded.low() != replayed.low()) {
            differences.add("the model generated the same answers but they got different rewards, so grpo.reward is"
                    + " not a pure function of prompt and answer: the program is random, or depends on a clock,"
                    + " a file or the order of questions. Such a program needs grpo.reward.record: true from the"
                    + " start of a run. If this run has a record, restore its folder replies/ from a backup");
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
