package org.steelworks.core.run.machine;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.steelworks.core.generation.Member;
import org.steelworks.core.id.WorkerId;

/**
 * Unreachable members whose processes may still hold the run's newest state. A network partition is indistinguishable
 * from a dead machine, so the run waits a limited time for them before it rolls back.
 */
final class MissingHolders {
    /**
     * The maximum wait. It is long enough for a machine to be removed from the cluster and to rejoin after a short
     * outage.
     */
    static final long WAIT_NS = 120_000_000_000L;
    /** The maximum wait for a missing worker once another worker on its node has registered. */
    static final long NODE_BACK_NS = 5_000_000_000L;

    /** For each missing member, the time waited while its node was reachable. */
    private final Map<Member, Long> nodeBackNs = new TreeMap<>();

    private long waitedNs;

    void add(Member member) {
        nodeBackNs.put(member, 0L);
        waitedNs = 0;
    }

    /**
     * Stops waiting for a process that has returned or exited, and for earlier incarnations of its slot. Returns
     * whether any was missing.
     */
    boolean resolve(Member member) {
        return nodeBackNs
                .keySet()
                .removeIf(missing ->
                        missing.worker().equals(member.worker()) && missing.incarnation() <= member.incarnation());
    }

    /** Adds waiting time and drops the members whose timeout has expired. */
    void waited(long ns, Collection<Member> present) {
        waitedNs += ns;
        nodeBackNs.replaceAll((missing, backNs) -> present.stream()
                        .anyMatch(member ->
                                member.worker().node().equals(missing.worker().node()))
                ? backNs + ns
                : backNs);
        nodeBackNs.values().removeIf(backNs -> backNs >= NODE_BACK_NS || waitedNs >= WAIT_NS);
    }

    void clear() {
        nodeBackNs.clear();
    }

    boolean isEmpty() {
        return nodeBackNs.isEmpty();
    }

    List<WorkerId> workers() {
        return nodeBackNs.keySet().stream().map(Member::worker).toList();
    }
}
