package org.steelworks.core.run.machine;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.steelworks.core.digest.Digest128;
import org.steelworks.core.generation.Member;
import org.steelworks.core.generation.StableStep;
import org.steelworks.core.generation.ValidationLosses;
import org.steelworks.core.protocol.StepNotice;

/** Collects the reports that members send when they finish a generation's last step. */
final class LastStep {
    private final Map<Member, StepNotice.Finished> said = new TreeMap<>();

    void begin() {
        said.clear();
    }

    void finished(Member member, StepNotice.Finished end) {
        said.put(member, end);
    }

    boolean hasBegun() {
        return !said.isEmpty();
    }

    boolean isFinishedBy(int members) {
        return said.size() == members;
    }

    /**
     * Returns the last step's record, with its weights digest and validation loss.
     *
     * @param fold combines the bucket digests into a digest of all weights
     * @return null if no member has the decision because it was already recorded
     */
    StableStep decision(int buckets, Function<Digest128[], Digest128> fold) {
        StableStep last = said.values().stream()
                .map(StepNotice.Finished::last)
                .filter(step -> step != null)
                .findFirst()
                .orElse(null);
        if (last == null) {
            return null;
        }
        return last.withWeightsDigest(digest(buckets, fold)).withValidationLoss(validation());
    }

    /** The mean validation loss; null if none was due, NaN if it was skipped. */
    Double validation() {
        return ValidationLosses.mean(
                said.values().stream().map(StepNotice.Finished::validation).toList());
    }

    private Digest128 digest(int buckets, Function<Digest128[], Digest128> fold) {
        Digest128[] parts = new Digest128[buckets];
        for (StepNotice.Finished end : said.values()) {
            if (end.weightsDigests().size() != end.buckets().size()) {
                return null;
            }
            for (int i = 0; i < end.buckets().size(); i++) {
                parts[end.buckets().get(i)] = end.weightsDigests().get(i);
            }
        }
        return fold.apply(parts);
    }
}
