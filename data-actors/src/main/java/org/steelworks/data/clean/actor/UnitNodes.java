package org.steelworks.data.clean.actor;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * The reachable data nodes of a coordinator, by ID. A host's ID consists of its node's address and its actor's UID. Not
 * thread-safe.
 */
final class UnitNodes {
    private final Map<String, ActorRef<UnitHost.Command>> hosts = new TreeMap<>();
    private final Map<String, Set<String>> reportedRefusals = new HashMap<>();

    /** Replaces the hosts, and returns their IDs in order. A removed host may only be slow, and can reappear. */
    List<String> update(Set<ActorRef<UnitHost.Command>> reachable) {
        hosts.clear();
        reachable.forEach(host -> hosts.put(hostId(host), host));
        reportedRefusals.keySet().retainAll(hosts.keySet());
        return List.copyOf(hosts.keySet());
    }

    /** Records a refusal as reported, and returns whether the host gives this reason for the first time since it joined. */
    boolean markReported(String hostId, String reason) {
        return reportedRefusals.computeIfAbsent(hostId, key -> new HashSet<>()).add(reason);
    }

    /** Returns the host with this ID, or null if it is unreachable. */
    ActorRef<UnitHost.Command> host(String hostId) {
        return hosts.get(hostId);
    }

    /** Explains why no unit is running, given the reason of each host that has refused. */
    Reason waitReason(Map<String, String> refusals) {
        if (hosts.isEmpty()) {
            return ReasonCode.NO_DATA_NODE.of();
        }
        List<Reason> reasons = new ArrayList<>(List.of(ReasonCode.DATA_NODES_UNAVAILABLE.of()));
        new TreeMap<>(refusals)
                .forEach((hostId, reason) -> reasons.add(ReasonCode.NAMED.of(displayAddress(hostId), reason)));
        int busy = hosts.size() - refusals.size();
        return Reason.combine(reasons).and(busy > 0 ? ReasonCode.DATA_NODES_BUSY.of(busy) : Reason.NONE);
    }

    private static String hostId(ActorRef<UnitHost.Command> host) {
        Address address = host.path().address();
        return (address.hasGlobalScope() ? address.hostPort().replaceFirst("^.*@", "") : "this node") + " "
                + host.path().uid();
    }

    /** Returns the node address in a host ID, for display. */
    static String displayAddress(String hostId) {
        return hostId.substring(0, hostId.lastIndexOf(' '));
    }
}
