package org.steelworks.data.feed;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.data.feed.RunFeeder.CommitAddition;
import org.steelworks.data.feed.RunFeeder.Report;
import org.steelworks.data.growth.ListedShard;
import org.steelworks.data.plan.FeedRule;
import org.steelworks.data.plan.FeedRule.NodeStatus;

/**
 * The shards that are added to a running run, and each node's reply to them. An addition is first offered to all nodes,
 * one offer at a time, and then committed. A node can feed the run only if it has every committed addition. It is used
 * on the {@link RunFeeder}'s thread.
 */
final class ShardAdditions {
    /** @param initialAdditions the number of additions that the node's first request already included */
    private record Node(int initialAdditions, Map<ShardRequest.Added, ShardSupervisor.Answer> replies) {}

    private final Map<ActorRef<RemoteFeed.Command>, Node> nodes = new LinkedHashMap<>();
    private final List<CommitAddition> committed = new ArrayList<>();
    /** Null if the latest offer is answered. */
    private ShardRequest.Added pendingOffer;

    /** Adds a node whose first request includes all committed additions. */
    void addNode(ActorRef<RemoteFeed.Command> feed) {
        nodes.put(feed, new Node(committed.size(), new HashMap<>()));
        if (pendingOffer != null) {
            feed.tell(new RemoteFeed.Add(pendingOffer));
        }
    }

    void forget(ActorRef<RemoteFeed.Command> feed) {
        nodes.remove(feed);
    }

    /** Asks all nodes to open the shards. */
    void offer(ShardRequest.Added added) {
        pendingOffer = added;
        // Keep the replies for an addition that the run already has. They record which nodes have it.
        if (committed.stream().noneMatch(addition -> addition.added().equals(added))) {
            nodes.values().forEach(node -> node.replies().remove(added));
        }
        nodes.keySet().forEach(feed -> feed.tell(new RemoteFeed.Add(added)));
    }

    void recordReply(ActorRef<RemoteFeed.Command> feed, ShardRequest.Added added, ShardSupervisor.Answer reply) {
        nodes.get(feed).replies().put(added, reply);
    }

    void commit(CommitAddition addition) {
        committed.add(addition);
    }

    /** Returns a node's status, taking into account the shards added since its first request. */
    FeedRule.Candidate statusOf(FeedCandidate candidate) {
        NodeStatus status = candidate.status().nodeStatus();
        if (status == NodeStatus.HAS_SHARDS || status == NodeStatus.UNRESPONSIVE) {
            Node node = nodes.get(candidate.feed());
            for (CommitAddition addition : committed.subList(node.initialAdditions(), committed.size())) {
                ShardSupervisor.Answer answer = node.replies().get(addition.added());
                if (answer == null) {
                    status = status == NodeStatus.HAS_SHARDS ? NodeStatus.QUERIED : status;
                } else if (answer instanceof ShardSupervisor.AddFailed failed) {
                    return lacking(candidate, failed.reason());
                } else if (!sameShards(((ShardSupervisor.Added) answer).shards(), addition.shards())) {
                    return lacking(
                            candidate,
                            "it has other shards under " + addition.added().paths());
                }
            }
        }
        return new FeedRule.Candidate(
                candidate.node(), candidate.local(), status, candidate.status().reason());
    }

    private static FeedRule.Candidate lacking(FeedCandidate candidate, String reason) {
        return new FeedRule.Candidate(candidate.node(), candidate.local(), NodeStatus.MISSING_SHARDS, reason);
    }

    private static boolean sameShards(List<ListedShard> actual, List<ListedShard> expected) {
        return actual.stream()
                .map(ListedShard::entry)
                .toList()
                .equals(expected.stream().map(ListedShard::entry).toList());
    }

    /** Returns the answer to the pending offer once, as soon as the nodes' replies decide it. */
    Optional<Report> takeAnswer(List<FeedCandidate> candidates, Optional<FeedCandidate> active) {
        if (pendingOffer == null) {
            return Optional.empty();
        }
        Optional<Report> answer = answer(candidates, active);
        if (answer.isPresent()) {
            pendingOffer = null;
        }
        return answer;
    }

    /** Prefers the feeding node's reply. If only another node has the shards, that node will take over. */
    private Optional<Report> answer(List<FeedCandidate> candidates, Optional<FeedCandidate> active) {
        ShardSupervisor.Answer activeReply = active.map(this::replyToOffer).orElse(null);
        if (activeReply instanceof ShardSupervisor.Added added) {
            return accept(added);
        }
        if (active.isPresent() && activeReply == null && active.get().status().nodeStatus() == NodeStatus.HAS_SHARDS) {
            return Optional.empty();
        }
        boolean awaitingReply = false;
        List<String> rejections = new ArrayList<>();
        for (FeedCandidate candidate : candidates) {
            ShardSupervisor.Answer reply = replyToOffer(candidate);
            if (reply instanceof ShardSupervisor.Added added) {
                return accept(added);
            }
            if (reply instanceof ShardSupervisor.AddFailed failed) {
                rejections.add(candidate.node() + ": " + failed.reason());
            }
            awaitingReply |= reply == null && statusOf(candidate).status() == NodeStatus.HAS_SHARDS;
        }
        return awaitingReply
                ? Optional.empty()
                : Optional.of(new RunFeeder.OfferRejected(pendingOffer, rejectionMessage(activeReply, rejections)));
    }

    /** Returns null if the node has not replied. */
    private ShardSupervisor.Answer replyToOffer(FeedCandidate candidate) {
        return nodes.get(candidate.feed()).replies().get(pendingOffer);
    }

    private static Optional<Report> accept(ShardSupervisor.Added added) {
        return Optional.of(new RunFeeder.OfferAccepted(added.added(), added.shards(), added.packed()));
    }

    /** Lists every node's reason, because the shards may have been meant for a node other than the feeding one. */
    private static String rejectionMessage(ShardSupervisor.Answer activeReply, List<String> rejections) {
        if (rejections.isEmpty()) {
            return "no node feeds the run at present";
        }
        return rejections.size() == 1 && activeReply instanceof ShardSupervisor.AddFailed failed
                ? failed.reason()
                : String.join("; ", rejections);
    }
}
