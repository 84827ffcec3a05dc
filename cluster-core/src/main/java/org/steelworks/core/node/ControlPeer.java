package org.steelworks.core.node;

import java.util.List;
import java.util.stream.StreamSupport;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.UniqueAddress;
import org.apache.pekko.cluster.typed.Cluster;

/**
 * Another control node of the cluster.
 *
 * @param address differs after each restart of the node
 */
public record ControlPeer(String node, UniqueAddress address) {
    /** Returns the other control nodes that answer and are not leaving. */
    public static List<ControlPeer> reachable(ActorSystem<?> system) {
        Cluster cluster = Cluster.get(system);
        ClusterEvent.CurrentClusterState state = cluster.state();
        List<MemberStatus> present = List.of(MemberStatus.joining(), MemberStatus.weaklyUp(), MemberStatus.up());
        return StreamSupport.stream(state.getMembers().spliterator(), false)
                .filter(member -> member.hasRole("control") && present.contains(member.status()))
                .filter(member -> !member.address().equals(cluster.selfMember().address()))
                .filter(member -> !state.getUnreachable().contains(member))
                .map(member -> new ControlPeer(
                        NodeSettings.nodeName(
                                member.getRoles(), member.address().toString()),
                        member.uniqueAddress()))
                .toList();
    }

    /** The path of a child of the node's guardian. */
    public String pathOf(String actor) {
        return address.address() + "/user/" + actor;
    }
}
