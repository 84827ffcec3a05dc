package org.steelworks.core.node;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The split-brain resolver: decides which members this node removes from the cluster, based on its view of the broken
 * links. A control node is removed only for broken links to other control nodes. Each link has its own timer, so
 * failures elsewhere never postpone a decision.
 *
 * <ul>
 *   <li>A control node that cannot reach a majority of the control nodes removes itself.
 *   <li>The <i>core</i> is the largest fully connected group of control nodes, with ties broken in favor of older
 *       nodes. If the core is a majority, its members remove the other control nodes. A node outside the core waits,
 *       because its view may be incomplete.
 *   <li>A member of the core removes every worker machine that it cannot reach.
 *   <li>If two worker machines reach the core but not each other, the oldest member of the core removes one of them.
 *   <li>A worker machine that cannot reach a majority of the control nodes removes itself.
 * </ul>
 */
final class DowningRule {
    enum Role {
        /** A control node that counts toward the quorum. */
        VOTER,
        /** A joining or exiting control node that does not count toward the quorum. */
        NON_VOTER,
        WORKER,
        /** Already marked as down, in any role. */
        DOWNED
    }

    /** @param name unique among the members, and readable in a log */
    record Peer(String name, Role role) {}

    /** An unordered pair of members. The link is broken if either member misses the other's heartbeats. */
    record Link(String one, String other) {
        Link {
            if (one.compareTo(other) > 0) {
                String first = other;
                other = one;
                one = first;
            }
        }
    }

    record Downing(Peer peer, String reason) {}

    private final Peer self;
    private final List<Peer> members;
    private final List<Peer> voters;
    private final Map<Link, Long> brokenMs;
    private final int quorum;
    private final long stableMs;

    private DowningRule(Peer self, List<Peer> members, Map<Link, Long> brokenMs, int quorum, long stableMs) {
        this.self = self;
        this.members = members;
        this.voters = members.stream().filter(peer -> peer.role() == Role.VOTER).toList();
        this.brokenMs = brokenMs;
        this.quorum = quorum;
        this.stableMs = stableMs;
    }

    /**
     * Returns the members that {@code self} should remove.
     *
     * @param members all members including {@code self}, oldest first
     * @param brokenMs the duration of each broken link's current outage
     * @param quorum the minimum number of control nodes in a cluster
     * @param stableMs the outage duration after which a link times out
     */
    static List<Downing> decide(Peer self, List<Peer> members, Map<Link, Long> brokenMs, int quorum, long stableMs) {
        DowningRule rule = new DowningRule(self, members, brokenMs, quorum, stableMs);
        return switch (self.role()) {
            case VOTER -> rule.asVoter();
            case NON_VOTER, WORKER -> rule.asFollower();
            case DOWNED -> List.of();
        };
    }

    private List<Downing> asFollower() {
        List<Peer> reached = voters.stream().filter(voter -> !lost(self, voter)).toList();
        boolean leaves = voters.isEmpty() ? members.stream().anyMatch(peer -> lost(self, peer)) : !isMajority(reached);
        return leaves ? List.of(withoutMajority(reached)) : List.of();
    }

    private List<Downing> asVoter() {
        List<Peer> reached =
                voters.stream().filter(voter -> !broken(self, voter)).toList();
        List<Peer> core = core(voters);
        if (!isMajority(core) || !isMajority(reached)) {
            if (voters.stream().noneMatch(voter -> lost(self, voter))) {
                return List.of();
            }
            return List.of(
                    isMajority(reached)
                            ? new Downing(self, "no majority of the control nodes can all reach each other")
                            : withoutMajority(reached));
        }
        if (!core.contains(self)) {
            return List.of();
        }
        List<Downing> downings = new ArrayList<>();
        for (Peer peer : members) {
            if (peer.role() == Role.VOTER && !core.contains(peer)) {
                outsideCore(peer, core).ifPresent(downings::add);
            } else if (isFollower(peer) && lost(self, peer)) {
                downings.add(new Downing(peer, noLink(List.of(self), stableMs)));
            }
        }
        if (core.get(0).equals(self)) {
            downings.addAll(betweenFollowers());
        }
        return downings;
    }

    private Downing withoutMajority(List<Peer> reached) {
        List<Peer> missed =
                voters.stream().filter(voter -> !reached.contains(voter)).toList();
        return new Downing(
                self,
                missed.isEmpty()
                        ? "no control node is left in its cluster"
                        : "it reaches " + reached.size() + " of " + voters.size()
                                + " control nodes, which is not a majority; it has no link to " + names(missed));
    }

    /**
     * Downs a voter outside the core only after all its broken links to the core have timed out, so that a node in the
     * minority has had time to remove itself.
     */
    private Optional<Downing> outsideCore(Peer voter, List<Peer> core) {
        List<Peer> missed = core.stream().filter(peer -> broken(voter, peer)).toList();
        return missed.stream().allMatch(peer -> lost(voter, peer))
                ? Optional.of(new Downing(voter, noLink(missed, stableMs) + "; the majority is " + names(core)))
                : Optional.empty();
    }

    /**
     * Resolves broken links between followers, because any broken link blocks joins. The timeout is doubled so that a
     * machine that is failing completely is detected first.
     */
    private List<Downing> betweenFollowers() {
        List<Peer> remaining = members.stream()
                .filter(peer -> isFollower(peer) && voters.stream().noneMatch(voter -> broken(peer, voter)))
                .collect(Collectors.toCollection(ArrayList::new));
        List<Downing> downings = new ArrayList<>();
        while (true) {
            Optional<Peer> worst = remaining.stream()
                    .filter(peer -> !longLost(peer, remaining).isEmpty())
                    .max(Comparator.<Peer, Boolean>comparing(peer -> peer.role() == Role.WORKER)
                            .thenComparingInt(peer -> longLost(peer, remaining).size())
                            .thenComparingInt(members::indexOf));
            if (worst.isEmpty()) {
                return downings;
            }
            downings.add(new Downing(worst.get(), noLink(longLost(worst.get(), remaining), 2 * stableMs)));
            remaining.remove(worst.get());
        }
    }

    private List<Peer> longLost(Peer peer, List<Peer> others) {
        return others.stream()
                .filter(other -> brokenFor(peer, other) >= 2 * stableMs)
                .toList();
    }

    /** Returns the largest fully connected subset, by trying to remove each end of every broken link. */
    private List<Peer> core(List<Peer> group) {
        for (Peer one : group) {
            for (Peer other : group) {
                if (broken(one, other)) {
                    return better(core(without(group, one)), core(without(group, other)));
                }
            }
        }
        return group;
    }

    private List<Peer> better(List<Peer> one, List<Peer> other) {
        if (one.size() != other.size()) {
            return one.size() > other.size() ? one : other;
        }
        return voters.stream()
                .filter(voter -> one.contains(voter) != other.contains(voter))
                .findFirst()
                .map(oldest -> one.contains(oldest) ? one : other)
                .orElse(one);
    }

    /** Whether the group is a majority of the voters. In an even split, the half with the oldest node wins. */
    private boolean isMajority(List<Peer> group) {
        int twice = 2 * group.size();
        return group.size() == voters.size()
                || (group.size() >= quorum
                        && (twice > voters.size() || (twice == voters.size() && group.contains(voters.get(0)))));
    }

    private static boolean isFollower(Peer peer) {
        return peer.role() == Role.WORKER || peer.role() == Role.NON_VOTER;
    }

    private long brokenFor(Peer one, Peer other) {
        return brokenMs.getOrDefault(new Link(one.name(), other.name()), -1L);
    }

    private boolean broken(Peer one, Peer other) {
        return brokenFor(one, other) >= 0;
    }

    private boolean lost(Peer one, Peer other) {
        return brokenFor(one, other) >= stableMs;
    }

    private static List<Peer> without(List<Peer> group, Peer peer) {
        return group.stream().filter(other -> !other.equals(peer)).toList();
    }

    private static String noLink(List<Peer> to, long ms) {
        return "its link to " + names(to) + " has been broken for " + (ms % 1000 == 0 ? ms / 1000 + " s" : ms + " ms");
    }

    private static String names(List<Peer> peers) {
        return peers.stream().map(Peer::name).collect(Collectors.joining(" and "));
    }
}
