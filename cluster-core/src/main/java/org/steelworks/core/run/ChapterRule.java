package org.steelworks.core.run;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.ClusterSpec.OtherMachines;

/**
 * Decides whether a run continues on workers with a different fingerprint. Their results are not bit-identical, so this
 * requires a new chapter. It never happens while a worker with the run's fingerprint is available, so one mismatched
 * worker has no effect.
 */
final class ChapterRule {
    /** How long to wait for a worker with the run's fingerprint if a new chapter was requested. */
    static final long ASKED_NS = 2_000_000_000L;
    /**
     * The wait under {@code cluster.other_machines: chapter} without a request. It is longer because a machine may be
     * rebooting.
     */
    static final long UNASKED_NS = 60_000_000_000L;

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
     * @param asked whether a new chapter was requested
     * @param own the number of available workers with the run's fingerprint
     * @param others the fingerprints of the refused workers, in order of arrival
     * @param aloneNs how long only refused workers have been available
     */
    static Decision decide(boolean asked, OtherMachines recipe, int own, List<Fingerprint> others, long aloneNs) {
        if (others.isEmpty()) {
            return new Stay(ReasonCode.NO_OTHER_FINGERPRINT.of());
        }
        if (!asked && recipe == OtherMachines.WAIT) {
            return new Stay(ReasonCode.CHAPTER_POSSIBLE.of());
        }
        long patienceNs = asked ? ASKED_NS : UNASKED_NS;
        if (own > 0) {
            return new Stay(ReasonCode.CHAPTER_NOT_NEEDED.of());
        }
        if (aloneNs < patienceNs) {
            return new Stay(ReasonCode.CHAPTER_PENDING.of(patienceNs / 1_000_000_000));
        }
        Fingerprint most = mostCommon(others);
        return new Begin(
                most, (asked ? ReasonCode.CHAPTER_ASKED : ReasonCode.CHAPTER_BY_RECIPE).of(patienceNs / 1_000_000_000));
    }

    /** Returns the most common fingerprint. Ties go to the earliest. */
    private static Fingerprint mostCommon(List<Fingerprint> others) {
        Map<Fingerprint, Integer> counts = new LinkedHashMap<>();
        others.forEach(other -> counts.merge(other, 1, Integer::sum));
        Fingerprint most = others.get(0);
        for (Map.Entry<Fingerprint, Integer> one : counts.entrySet()) {
            most = one.getValue() > counts.get(most) ? one.getKey() : most;
        }
        return most;
    }
}
