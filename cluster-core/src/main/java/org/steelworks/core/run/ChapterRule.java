package org.steelworks.core.run;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.ClusterSpec.FingerprintMismatchPolicy;

/**
 * Decides whether a run continues on workers with a different fingerprint. Their results are not bit-identical, so this
 * requires a new chapter. It never happens while a worker with the run's fingerprint is available, so one mismatched
 * worker has no effect.
 */
final class ChapterRule {
    /** How long to wait for a worker with the run's fingerprint if a new chapter was requested. */
    static final long REQUESTED_WAIT_NS = 2_000_000_000L;
    /**
     * The wait if no new chapter was requested but the recipe sets {@code cluster.other_machines: chapter}. It is
     * longer because a machine may be rebooting.
     */
    static final long AUTOMATIC_WAIT_NS = 60_000_000_000L;

    /** The outcome of the rule. */
    sealed interface Decision {
        Reason reason();
    }

    /** The run stays in its chapter; workers of another fingerprint are refused. */
    record Stay(Reason reason) implements Decision {}

    /** A new chapter begins with workers of this fingerprint. */
    record Begin(Fingerprint fingerprint, Reason reason) implements Decision {}

    private ChapterRule() {}

    /**
     * Decides whether to begin a new chapter.
     *
     * @param requested whether a new chapter was requested
     * @param matchingWorkers the number of available workers with the run's fingerprint
     * @param mismatchedFingerprints the fingerprints of the refused workers, in order of arrival
     * @param noMatchNs how long only refused workers have been available
     */
    static Decision decide(
            boolean requested,
            FingerprintMismatchPolicy policy,
            int matchingWorkers,
            List<Fingerprint> mismatchedFingerprints,
            long noMatchNs) {
        if (mismatchedFingerprints.isEmpty()) {
            return new Stay(ReasonCode.NO_OTHER_FINGERPRINT.of());
        }
        if (!requested && policy == FingerprintMismatchPolicy.WAIT) {
            return new Stay(ReasonCode.CHAPTER_POSSIBLE.of());
        }
        long waitNs = requested ? REQUESTED_WAIT_NS : AUTOMATIC_WAIT_NS;
        if (matchingWorkers > 0) {
            return new Stay(ReasonCode.CHAPTER_NOT_NEEDED.of());
        }
        if (noMatchNs < waitNs) {
            return new Stay(ReasonCode.CHAPTER_PENDING.of(waitNs / 1_000_000_000));
        }
        Fingerprint best = mostCommon(mismatchedFingerprints);
        return new Begin(
                best, (requested ? ReasonCode.CHAPTER_ASKED : ReasonCode.CHAPTER_BY_RECIPE).of(waitNs / 1_000_000_000));
    }

    /** Returns the most common fingerprint. Ties go to the earliest. */
    private static Fingerprint mostCommon(List<Fingerprint> mismatchedFingerprints) {
        Map<Fingerprint, Integer> counts = new LinkedHashMap<>();
        mismatchedFingerprints.forEach(other -> counts.merge(other, 1, Integer::sum));
        Fingerprint best = mismatchedFingerprints.get(0);
        for (Map.Entry<Fingerprint, Integer> entry : counts.entrySet()) {
            best = entry.getValue() > counts.get(best) ? entry.getKey() : best;
        }
        return best;
    }
}
