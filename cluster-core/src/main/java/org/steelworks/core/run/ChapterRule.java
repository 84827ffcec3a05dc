package org.steelworks.core.run;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.ClusterSpec.OtherMachines;

/**
 * Whether a run goes on with workers whose fingerprint is not its own. Their bits are others, so that it does in a new
 * chapter or not at all; and never while a worker of its own is there, so that a stranger among them changes nothing.
 */
final class ChapterRule {
    /** Where a new chapter was asked for, a worker of the run's own fingerprint is waited for so long. */
    static final long ASKED_NS = 2_000_000_000L;
    /** The same where the recipe has {@code cluster.other_machines: chapter}: a machine may be starting again. */
    static final long UNASKED_NS = 60_000_000_000L;

    /** What the run is told. */
    sealed interface Decision {
        Reason reason();
    }

    /** The run stays in its chapter; workers of another fingerprint are refused. */
    record Stay(Reason reason) implements Decision {}

    /** A new chapter begins with workers of this fingerprint. */
    record Begin(Fingerprint fingerprint, Reason reason) implements Decision {}

    private ChapterRule() {}

    /**
     * Decides.
     *
     * @param asked whether a new chapter was asked for
     * @param own workers of the run's fingerprint that are there
     * @param others fingerprints of the workers that were refused, in the order in which they came
     * @param aloneNs how long only such workers have been there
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

    /** The first one of those that are equally common. */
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
