package org.steelworks.core.run;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.generation.Fingerprint;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.spec.ClusterSpec.OtherMachines;

/**
 * Tracks the workers that a run refused because of their fingerprint, as input to {@link ChapterRule}. Confined to the
 * coordinator's thread.
 */
final class Strangers {
    private final RunAssignment assignment;
    private final Map<ActorRef<ToSlot>, Fingerprint> refused = new LinkedHashMap<>();
    private boolean asked;
    private long aloneSinceNs = -1;

    Strangers(RunAssignment assignment) {
        this.assignment = assignment;
        this.asked = assignment.newChapter();
    }

    void refused(ActorRef<ToSlot> slot, Fingerprint fingerprint) {
        refused.put(slot, fingerprint);
    }

    /** Drops refused slots that no longer exist. */
    void listed(Set<ActorRef<ToSlot>> present) {
        refused.keySet().retainAll(present);
    }

    /** Whether a new chapter has been requested. */
    boolean asked() {
        return asked;
    }

    /** Clears the request for a new chapter once it is fulfilled or proves unnecessary. */
    void settled() {
        asked = false;
    }

    void clear() {
        refused.clear();
        aloneSinceNs = -1;
    }

    /** @param own the number of available workers that have the run's fingerprint */
    ChapterRule.Decision decide(int own, long nowNs) {
        if (own > 0 || refused.isEmpty()) {
            aloneSinceNs = -1;
        } else if (aloneSinceNs < 0) {
            aloneSinceNs = nowNs;
        }
        return ChapterRule.decide(
                asked,
                assignment.otherMachines(),
                own,
                List.copyOf(refused.values()),
                aloneSinceNs < 0 ? 0 : nowNs - aloneSinceNs);
    }

    /** Whether the run may still continue with the refused workers, in which case it must not fail yet. */
    boolean mayJoin() {
        return !refused.isEmpty() && (asked || assignment.otherMachines() != OtherMachines.WAIT);
    }
}
