package org.steelworks.core.run;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.id.WorkerId;
import org.steelworks.core.protocol.SlotProtocol;
import org.steelworks.core.protocol.SlotProtocol.ToSlot;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.spec.ObjectiveSpec;

/**
 * Asks the slots that a run has found faulty to leave the service of all runs. A limit keeps a wrong diagnosis from
 * emptying the cluster. Confined to the coordinator's thread.
 */
final class AutomaticExclusions {
    private static final int WORKERS_PER_EXCLUSION = 10;

    private final boolean enabled;
    private final boolean runsProgram;

    /** The workers that this run found faulty, until the cluster has excluded them. */
    private final Map<ActorRef<ToSlot>, WorkerId> found = new HashMap<>();
    /** The requests whose slots are still listed as available. */
    private final Map<ActorRef<ToSlot>, Reason> pending = new HashMap<>();

    private Set<ActorRef<ToSlot>> available = Set.of();
    private Set<ActorRef<ToSlot>> excluded = Set.of();
    private long sentNs;

    /** @param objective null for pretraining */
    AutomaticExclusions(ObjectiveSpec objective, boolean enabled) {
        this.runsProgram = objective != null
                && objective.method() instanceof ObjectiveSpec.Grpo grpo
                && !grpo.command().isEmpty();
        this.enabled = enabled;
    }

    void onAvailable(Set<ActorRef<ToSlot>> slots) {
        available = slots;
        pending.keySet().retainAll(slots);
    }

    /** Receives the slots that any run has excluded. Returns the new ones that this run found faulty. */
    List<WorkerId> onExcluded(Set<ActorRef<ToSlot>> slots) {
        excluded = slots;
        return slots.stream().map(found::remove).filter(Objects::nonNull).toList();
    }

    /** @param audited whether an audit found the fault. Outside audits, a reward program can make any worker overflow */
    void request(ActorRef<ToSlot> slot, WorkerId worker, Reason reason, boolean audited, long nowNs) {
        found.put(slot, worker);
        long limit = Math.max(1, countWithExcluded(available) / WORKERS_PER_EXCLUSION);
        if (enabled && (audited || !runsProgram) && countWithExcluded(pending.keySet()) < limit) {
            pending.put(slot, reason);
            slot.tell(new SlotProtocol.Exclude(reason));
            sentNs = nowNs;
        }
    }

    private long countWithExcluded(Set<ActorRef<ToSlot>> slots) {
        return Stream.concat(slots.stream(), excluded.stream()).distinct().count();
    }

    void resend(long nowNs) {
        if (nowNs - sentNs >= SlotTable.CLAIM_RESEND_NS) {
            sentNs = nowNs;
            pending.forEach((slot, reason) -> slot.tell(new SlotProtocol.Exclude(reason)));
        }
    }
}
