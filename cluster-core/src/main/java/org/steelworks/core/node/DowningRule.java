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
    record Link(String left, String right) {
        Link {
            if (left.compareTo(right) > 0) {
                String first = right;
                right = left;
                left = first;
            }
        }
    }

    record Downing(Peer peer, String reason) {}

    private final Peer self;
    private final List<Peer> members;
    private final List<Peer> voters;
    private final Map<Link, Long> outageMsByLink;
    private final int quorum;
    private final long stableMs;

    private DowningRule(Peer self, List<Peer> members, Map<Link, Long> outageMsByLink, int quorum, long stableMs) {
        this.self = self;
        this.members = members;
        this.voters = members.stream().filter(peer -> peer.role() == Role.VOTER).toList();
        this.outageMsByLink = outageMsByLink;
        this.quorum = quorum;
        this.stableMs = stableMs;
    }

    /**
     * Returns the members that {@code self} should remove.
     *
     * @param members all members including {@code self}, oldest first
     * @param outageMsByLink the duration of each broken link's current outage
     * @param quorum the minimum number of control nodes in a cluster
     * @param stableMs the outage duration after which a link times out
     */
    static List<Downing> decide(
            Peer self, List<Peer> members, Map<Link, Long> outageMsByLink, int quorum, long stableMs) {
        DowningRule rule = new DowningRule(self, members, outageMsByLink, quorum, stableMs);
        return switch (self.role()) {
            case VOTER -> rule.decideAsVoter();
            case NON_VOTER, WORKER -> rule.decideAsFollower();
            case DOWNED -> List.of();
        };
    }

    private List<Downing> decideAsFollower() {
        List<Peer> reachable =
                voters.stream().filter(voter -> !isTimedOut(self, voter)).toList();
        boolean mustLeave =
                voters.isEmpty() ? members.stream().anyMatch(peer -> isTimedOut(self, peer)) : !isMajority(reachable);
        return mustLeave ? List.of(downSelfAsMinority(reachable)) : List.of();
    }

    private List<Downing> decideAsVoter() {
        List<Peer> reachable =
                voters.stream().filter(voter -> !isBroken(self, voter)).toList();
        List<Peer> core = core(voters);
        if (!isMajority(core) || !isMajority(reachable)) {
            if (voters.stream().noneMatch(voter -> isTimedOut(self, voter))) {
                return List.of();
            }
            return List.of(
                    isMajority(reachable)
                            ? new Downing(self, "no majority of the control nodes can all reach each other")
                            : downSelfAsMinority(reachable));
        }
        if (!core.contains(self)) {
            return List.of();
        }
        List<Downing> downings = new ArrayList<>();
        for (Peer peer : members) {
            if (peer.role() == Role.VOTER && !core.contains(peer)) {
                downOutsideCore(peer, core).ifPresent(downings::add);
            } else if (isFollower(peer) && isTimedOut(self, peer)) {
                downings.add(new Downing(peer, brokenLinkReason(List.of(self), stableMs)));
            }
        }
        if (core.get(0).equals(self)) {
            downings.addAll(resolveFollowerLinks());
        }
        return downings;
    }

    private Downing downSelfAsMinority(List<Peer> reachable) {
        List<Peer> unreachable =
                voters.stream().filter(voter -> !reachable.contains(voter)).toList();
        return new Downing(
                self,
                unreachable.isEmpty()
                        ? "no control node is left in its cluster"
                        : "it reaches " + reachable.size() + " of " + voters.size()
                                + " control nodes, which is not a majority; it has no link to " + names(unreachable));
    }

    /**
     * Downs a voter outside the core only after all its broken links to the core have timed out, so that a node in the
     * minority has had time to remove itself.
     */
    private Optional<Downing> downOutsideCore(Peer voter, List<Peer> core) {
        List<Peer> unreachable =
                core.stream().filter(peer -> isBroken(voter, peer)).toList();
        return unreachable.stream().allMatch(peer -> isTimedOut(voter, peer))
                ? Optional.of(new Downing(
                        voter, brokenLinkReason(unreachable, stableMs) + "; the majority is " + names(core)))
                : Optional.empty();
    }

    /**
     * Resolves broken links between followers, because any broken link blocks joins. The timeout is doubled so that a
     * machine that is failing completely is detected first.
     */
    private List<Downing> resolveFollowerLinks() {
        List<Peer> remaining = members.stream()
                .filter(peer -> isFollower(peer) && voters.stream().noneMatch(voter -> isBroken(peer, voter)))
                .collect(Collectors.toCollection(ArrayList::new));
        List<Downing> downings = new ArrayList<>();
        while (true) {
            Optional<Peer> worst = remaining.stream()
                    .filter(peer -> !peersPastDoubleTimeout(peer, remaining).isEmpty())
                    .max(Comparator.<Peer, Boolean>comparing(peer -> peer.role() == Role.WORKER)
                            .thenComparingInt(peer ->
                                    peersPastDoubleTimeout(peer, remaining).size())
                            .thenComparingInt(members::indexOf));
            if (worst.isEmpty()) {
                return downings;
            }
            downings.add(new Downing(
                    worst.get(), brokenLinkReason(peersPastDoubleTimeout(worst.get(), remaining), 2 * stableMs)));
            remaining.remove(worst.get());
        }
    }

    private List<Peer> peersPastDoubleTimeout(Peer peer, List<Peer> others) {
        return others.stream()
                .filter(right -> outageMs(peer, right) >= 2 * stableMs)
                .toList();
    }

    /** Returns the largest fully connected subset, by trying to remove each end of every broken link. */
    private List<Peer> core(List<Peer> group) {
        for (Peer left : group) {
            for (Peer right : group) {
                if (isBroken(left, right)) {
                    return largerOrOlderGroup(core(without(group, left)), core(without(group, right)));
                }
            }
        }
        return group;
    }

    private List<Peer> largerOrOlderGroup(List<Peer> left, List<Peer> right) {
        if (left.size() != right.size()) {
            return left.size() > right.size() ? left : right;
        }
        return voters.stream()
                .filter(voter -> left.contains(voter) != right.contains(voter))
                .findFirst()
                .map(oldest -> left.contains(oldest) ? left : right)
                .orElse(left);
    }

    /** Whether the group is a majority of the voters. In an even split, the half with the oldest node wins. */
    private boolean isMajority(List<Peer> group) {
        int doubledSize = 2 * group.size();
        return group.size() == voters.size()
                || (group.size() >= quorum
                        && (doubledSize > voters.size()
                                || (doubledSize == voters.size() && group.contains(voters.get(0)))));
    }

    private static boolean isFollower(Peer peer) {
        return peer.role() == Role.WORKER || peer.role() == Role.NON_VOTER;
    }

    private long outageMs(Peer left, Peer right) {
        return outageMsByLink.getOrDefault(new Link(left.name(), right.name()), -1L);
    }

    private boolean isBroken(Peer left, Peer right) {
        return outageMs(left, right) >= 0;
    }

    private boolean isTimedOut(Peer left, Peer right) {
        return outageMs(left, right) >= stableMs;
    }

    private static List<Peer> without(List<Peer> group, Peer peer) {
        return group.stream().filter(right -> !right.equals(peer)).toList();
    }

    private static String brokenLinkReason(List<Peer> to, long ms) {
        return "its link to " + names(to) + " has been broken for " + (ms % 1000 == 0 ? ms / 1000 + " s" : ms + " ms");
    }

    private static String names(List<Peer> peers) {
        return peers.stream().map(Peer::name).collect(Collectors.joining(" and "));
    }
}
