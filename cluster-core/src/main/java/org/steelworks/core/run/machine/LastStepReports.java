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
final class LastStepReports {
    private final Map<Member, StepNotice.Finished> reports = new TreeMap<>();

    void reset() {
        reports.clear();
    }

    void addReport(Member member, StepNotice.Finished report) {
        reports.put(member, report);
    }

    boolean hasAnyReport() {
        return !reports.isEmpty();
    }

    boolean isFinishedBy(int memberCount) {
        return reports.size() == memberCount;
    }

    /**
     * Returns the last step's record, with its weights digest and validation loss.
     *
     * @param combineDigests combines the bucket digests into a digest of all weights
     * @return null if no member has the decision because it was already recorded
     */
    StableStep decision(int bucketCount, Function<Digest128[], Digest128> combineDigests) {
        StableStep last = reports.values().stream()
                .map(StepNotice.Finished::last)
                .filter(step -> step != null)
                .findFirst()
                .orElse(null);
        if (last == null) {
            return null;
        }
        return last.withWeightsDigest(digest(bucketCount, combineDigests)).withValidationLoss(meanValidationLoss());
    }

    /** The mean validation loss; null if none was due, NaN if it was skipped. */
    Double meanValidationLoss() {
        return ValidationLosses.mean(
                reports.values().stream().map(StepNotice.Finished::validation).toList());
    }

    private Digest128 digest(int bucketCount, Function<Digest128[], Digest128> combineDigests) {
        Digest128[] bucketDigests = new Digest128[bucketCount];
        for (StepNotice.Finished report : reports.values()) {
            if (report.weightsDigests().size() != report.buckets().size()) {
                return null;
            }
            for (int i = 0; i < report.buckets().size(); i++) {
                bucketDigests[report.buckets().get(i)] = report.weightsDigests().get(i);
            }
        }
        return combineDigests.apply(bucketDigests);
    }
}
