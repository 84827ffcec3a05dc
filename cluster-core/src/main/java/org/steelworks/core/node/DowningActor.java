package org.steelworks.core.node;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.AbstractActorWithTimers;
import org.apache.pekko.cluster.Cluster;
import org.apache.pekko.cluster.ClusterEvent;
import org.apache.pekko.cluster.Member;
import org.apache.pekko.cluster.MemberStatus;
import org.apache.pekko.cluster.Reachability;
import org.apache.pekko.cluster.UniqueAddress;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.steelworks.core.node.DowningRule.Downing;
import org.steelworks.core.node.DowningRule.Link;
import org.steelworks.core.node.DowningRule.Peer;
import org.steelworks.core.node.DowningRule.Role;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Tracks how long each link between nodes has been broken, removes ("downs") the members that {@link DowningRule}
 * selects, and logs each decision. It reads Pekko's internal reachability records, because the public set of
 * unreachable members does not identify the observers.
 */
final class DowningActor extends AbstractActorWithTimers {
    private static final Logger LOG = LoggerFactory.getLogger(DowningActor.class);
    private static final Duration TICK = Duration.ofMillis(250);
    /** A longer gap between ticks means that this process was paused and its view is stale. */
    private static final long MAX_TICK_MS = 1_000;

    private record Tick() {}

    private final Cluster cluster = Cluster.get(getContext().getSystem());
    private final int quorum;
    private final Duration stableAfter;
    /** A decision is repeated at every tick until the membership shows it, but is logged once. */
    private final Set<UniqueAddress> loggedDownings = new HashSet<>();

    private Reachability reachability = Reachability.empty();
    private Map<Link, Long> outageMsByLink = Map.of();
    private long lastTickNs = System.nanoTime();

    DowningActor(int quorum, Duration stableAfter) {
        this.quorum = quorum;
        this.stableAfter = stableAfter;
        cluster.subscribe(getSelf(), ClusterEvent.initialStateAsEvents(), ClusterEvent.ReachabilityChanged.class);
        getTimers().startTimerWithFixedDelay(Tick.class, new Tick(), TICK);
    }

    @Override
    public Receive createReceive() {
        return receiveBuilder()
                .match(ClusterEvent.ReachabilityChanged.class, changed -> onChanged(changed.reachability()))
                .match(Tick.class, tick -> onTick())
                .build();
    }

    /** Pekko itself removes a member when a node asks to join under the same address. That is logged here too. */
    private void onChanged(Reachability next) {
        for (Member member : cluster.state().getMembers()) {
            if (isTerminated(next, member) && !isTerminated(reachability, member)) {
                LOG.warn(
                        "Node {} is removed from the cluster: it has restarted, or its connection was closed permanently",
                        MemberLog.name(member));
            }
        }
        reachability = next;
    }

    private boolean isTerminated(Reachability records, Member member) {
        return records.status(cluster.selfUniqueAddress(), member.uniqueAddress())
                .equals(Reachability.Terminated$.MODULE$);
    }

    private void onTick() {
        long nowNs = System.nanoTime();
        long elapsedMs = Math.min(MAX_TICK_MS, TimeUnit.NANOSECONDS.toMillis(nowNs - lastTickNs));
        lastTickNs = nowNs;
        if (reachability.isAllReachable()) {
            outageMsByLink = Map.of();
            return;
        }
        Map<UniqueAddress, Peer> peers = peersOldestFirst();
        loggedDownings.retainAll(peers.keySet());
        outageMsByLink = advanceLinkTimers(peers, elapsedMs);
        Peer self = peers.get(cluster.selfUniqueAddress());
        if (self == null) {
            return;
        }
        for (Downing downing :
                DowningRule.decide(self, List.copyOf(peers.values()), outageMsByLink, quorum, stableAfter.toMillis())) {
            peers.forEach((address, peer) -> {
                if (peer.equals(downing.peer())) {
                    if (loggedDownings.add(address)) {
                        LOG.warn(
                                "Node {} {} the cluster: {}",
                                peer.name(),
                                peer.equals(self) ? "leaves" : "is removed from",
                                downing.reason());
                    }
                    cluster.down(address.address());
                }
            });
        }
    }

    private Map<UniqueAddress, Peer> peersOldestFirst() {
        List<Member> members = new ArrayList<>();
        cluster.state().getMembers().forEach(members::add);
        members.sort(Member.ageOrdering());
        Map<UniqueAddress, Peer> peers = new LinkedHashMap<>();
        members.forEach(member -> peers.put(member.uniqueAddress(), new Peer(MemberLog.name(member), role(member))));
        return peers;
    }

    /**
     * Returns a member's voting role. A joining control node votes only if the quorum exceeds one, so that joining
     * nodes cannot outvote a single control node.
     */
    private Role role(Member member) {
        MemberStatus status = member.status();
        if (status.equals(MemberStatus.down())) {
            return Role.DOWNED;
        }
        if (!member.hasRole("control")) {
            return Role.WORKER;
        }
        boolean joining = status.equals(MemberStatus.joining()) || status.equals(MemberStatus.weaklyUp());
        return status.equals(MemberStatus.exiting()) || (joining && quorum == 1) ? Role.NON_VOTER : Role.VOTER;
    }

    private Map<Link, Long> advanceLinkTimers(Map<UniqueAddress, Peer> peers, long elapsedMs) {
        Map<Link, Long> next = new HashMap<>();
        for (Reachability.Record record : CollectionConverters.asJava(reachability.records())) {
            Peer observer = peers.get(record.observer());
            Peer subject = peers.get(record.subject());
            if (observer != null && subject != null && !reachability.isReachable(record.observer(), record.subject())) {
                Link link = new Link(observer.name(), subject.name());
                next.put(link, outageMsByLink.getOrDefault(link, -elapsedMs) + elapsedMs);
            }
        }
        return next;
    }
}
