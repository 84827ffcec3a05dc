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
 * A coordinator's view of the data nodes. A host's ID consists of its node's address and its actor's UID. Not
 * thread-safe.
 */
final class UnitNodes {
    private final Map<String, ActorRef<UnitHost.Command>> hosts = new HashMap<>();
    private final Map<String, String> refusals = new TreeMap<>();

    /** The IDs of the hosts that a receptionist listing added and removed. */
    record Change(Set<String> added, Set<String> removed) {}

    /** Updates the set of reachable hosts. A removed host may only be slow, and can reappear. */
    Change update(Set<ActorRef<UnitHost.Command>> reachable) {
        Map<String, ActorRef<UnitHost.Command>> current = new HashMap<>();
        reachable.forEach(host -> current.put(hostId(host), host));
        Set<String> added = new HashSet<>(current.keySet());
        added.removeAll(hosts.keySet());
        Set<String> removed = new HashSet<>(hosts.keySet());
        removed.removeAll(current.keySet());
        hosts.putAll(current);
        hosts.keySet().removeAll(removed);
        refusals.keySet().retainAll(hosts.keySet());
        return new Change(added, removed);
    }

    /** Returns the host with this ID, or null if it is unreachable. */
    ActorRef<UnitHost.Command> host(String hostId) {
        return hosts.get(hostId);
    }

    /** Records why a host refused work, until {@link #clearRefusal} is called. Returns whether the reason is new. */
    boolean recordRefusal(String hostId, String reason) {
        return !reason.equals(refusals.put(hostId, reason));
    }

    void clearRefusal(String hostId) {
        refusals.remove(hostId);
    }

    /** Explains why no unit is running. */
    Reason waitReason() {
        if (hosts.isEmpty()) {
            return ReasonCode.NO_DATA_NODE.of();
        }
        List<Reason> reasons = new ArrayList<>(List.of(ReasonCode.DATA_NODES_UNAVAILABLE.of()));
        refusals.forEach((hostId, reason) -> reasons.add(ReasonCode.NAMED.of(displayAddress(hostId), reason)));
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
