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
    private final Map<Member, StepNotice.Finished> reports = new TreeMap<>();

    void begin() {
        reports.clear();
    }

    void finished(Member member, StepNotice.Finished report) {
        reports.put(member, report);
    }

    boolean hasBegun() {
        return !reports.isEmpty();
    }

    boolean isFinishedBy(int members) {
        return reports.size() == members;
    }

    /**
     * Returns the last step's record, with its weights digest and validation loss.
     *
     * @param fold combines the bucket digests into a digest of all weights
     * @return null if no member has the decision because it was already recorded
     */
    StableStep decision(int buckets, Function<Digest128[], Digest128> fold) {
        StableStep last = reports.values().stream()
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
                reports.values().stream().map(StepNotice.Finished::validation).toList());
    }

    private Digest128 digest(int buckets, Function<Digest128[], Digest128> fold) {
        Digest128[] parts = new Digest128[buckets];
        for (StepNotice.Finished report : reports.values()) {
            if (report.weightsDigests().size() != report.buckets().size()) {
                return null;
            }
            for (int i = 0; i < report.buckets().size(); i++) {
                parts[report.buckets().get(i)] = report.weightsDigests().get(i);
            }
        }
        return fold.apply(parts);
    }
}
