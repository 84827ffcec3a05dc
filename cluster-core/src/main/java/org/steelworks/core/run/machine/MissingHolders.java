package org.steelworks.core.run.machine;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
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
    static final long MAX_WAIT_NS = 120_000_000_000L;
    /** The maximum wait for a missing worker once another worker on its node has registered. */
    static final long REACHABLE_NODE_WAIT_NS = 5_000_000_000L;

    /** For each missing member, the time waited while its node was reachable. */
    private final NavigableMap<Member, Long> waitWhileReachableNs = new TreeMap<>();

    private long waitedNs;

    void add(Member member) {
        waitWhileReachableNs.put(member, 0L);
        waitedNs = 0;
    }

    /**
     * Stops waiting for a process that has returned or exited, and for earlier incarnations of its slot. Returns
     * whether any was missing.
     */
    boolean resolve(Member member) {
        Map<Member, Long> resolved = waitWhileReachableNs.subMap(Member.first(member.worker()), true, member, true);
        boolean wasMissing = !resolved.isEmpty();
        resolved.clear();
        return wasMissing;
    }

    void resolve(WorkerId worker) {
        waitWhileReachableNs.keySet().removeIf(member -> member.worker().equals(worker));
    }

    /** Adds waiting time and drops the members whose timeout has expired. */
    void addWaitTime(long ns, Collection<Member> registered) {
        waitedNs += ns;
        Set<String> reachableNodes =
                registered.stream().map(member -> member.worker().node()).collect(Collectors.toSet());
        waitWhileReachableNs.replaceAll((missing, reachableNs) ->
                reachableNodes.contains(missing.worker().node()) ? reachableNs + ns : reachableNs);
        waitWhileReachableNs
                .values()
                .removeIf(reachableNs -> reachableNs >= REACHABLE_NODE_WAIT_NS || waitedNs >= MAX_WAIT_NS);
    }

    void clear() {
        waitWhileReachableNs.clear();
    }

    boolean isEmpty() {
        return waitWhileReachableNs.isEmpty();
    }

    List<WorkerId> workers() {
        return waitWhileReachableNs.keySet().stream().map(Member::worker).toList();
    }
}
