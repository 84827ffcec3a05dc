package org.steelworks.core.run;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.core.spec.ClusterSpec.FingerprintMismatchPolicy;

/**
 * Tracks the workers that a run refused because of their fingerprint, as input to {@link ChapterRule}. Confined to the
 * coordinator's thread.
 */
final class MismatchedWorkers {
    private final RunAssignment assignment;
    private final Map<ActorRef<ToSlot>, Fingerprint> refused = new LinkedHashMap<>();
    private boolean chapterRequested;
    private long noMatchSinceNs = -1;
    /** The fingerprint of a worker that corrects the run's arithmetic, or null. */
    private Fingerprint corrected;

    MismatchedWorkers(RunAssignment assignment) {
        this.assignment = assignment;
        this.chapterRequested = assignment.newChapter();
    }

    void refused(ActorRef<ToSlot> slot, Fingerprint fingerprint) {
        refused.put(slot, fingerprint);
    }

    /** Notes a worker that differs from the run only by a correction, for which a chapter needs no request. */
    void corrects(Fingerprint fingerprint) {
        corrected = fingerprint;
    }

    /** Drops refused slots that no longer exist. */
    void updateSlots(Set<ActorRef<ToSlot>> liveSlots) {
        refused.keySet().retainAll(liveSlots);
    }

    /** Whether a new chapter has been requested. */
    boolean chapterRequested() {
        return chapterRequested;
    }

    /** Clears the request for a new chapter once it is fulfilled or proves unnecessary. */
    void clearRequest() {
        chapterRequested = false;
        corrected = null;
    }

    void clear() {
        refused.clear();
        noMatchSinceNs = -1;
    }

    /** @param matchingWorkers the number of available workers that have the run's fingerprint */
    ChapterRule.Decision decide(int matchingWorkers, long nowNs) {
        if (corrected != null && matchingWorkers == 0) {
            return new ChapterRule.Begin(corrected, ReasonCode.CHAPTER_CORRECTED.of());
        }
        if (matchingWorkers > 0 || refused.isEmpty()) {
            noMatchSinceNs = -1;
        } else if (noMatchSinceNs < 0) {
            noMatchSinceNs = nowNs;
        }
        return ChapterRule.decide(
                chapterRequested,
                assignment.otherMachines(),
                matchingWorkers,
                List.copyOf(refused.values()),
                noMatchSinceNs < 0 ? 0 : nowNs - noMatchSinceNs);
    }

    /** Whether the run may still continue with the refused workers, in which case it must not fail yet. */
    boolean mayJoin() {
        return corrected != null
                || (!refused.isEmpty()
                        && (chapterRequested || assignment.otherMachines() != FingerprintMismatchPolicy.WAIT));
    }
}
