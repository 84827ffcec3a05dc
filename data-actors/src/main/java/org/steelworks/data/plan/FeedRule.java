package org.steelworks.data.plan;

import java.util.List;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;

/**
 * Decides which node runs the feed (the data loader) of a run. The current node is kept while it works. Otherwise
 * another node with the shards is chosen. The coordinator's node is the last resort, and opens the shards only if no
 * data node has them. A pure function.
 */
public final class FeedRule {
    /** A node's status with respect to a run's shards. */
    public enum NodeStatus {
        /** Not yet asked to open the shards. Applies only to the coordinator's node. */
        NOT_QUERIED,
        /** The node is opening the shards. */
        QUERIED,
        /** The node has all shards open. */
        HAS_SHARDS,
        /** The node has the shards, but has stopped responding. */
        UNRESPONSIVE,
        /** The node cannot open the shards. */
        MISSING_SHARDS,
        /** The node had the shards open, but a shard or its feed failed. */
        FAILED
    }

    /** Whether more nodes may join the cluster. */
    public enum JoinOutlook {
        /** No more nodes are expected. */
        NONE,
        /** Nodes may join at any time. */
        POSSIBLE,
        /** Earlier nodes are expected to rejoin soon, so the coordinator's node is not asked yet. */
        AWAITED
    }

    /**
     * When to retry nodes that lacked shards, which may have been copied to them since.
     *
     * @param due whether the retry interval has elapsed. Applies while the run has no feed.
     * @param beforeFailing whether to retry once more before failing the run
     */
    public record Retry(boolean due, boolean beforeFailing) {}

    /**
     * A candidate node.
     *
     * @param isCoordinatorNode whether it is the coordinator's node
     * @param reason why it lacks the shards or has failed, otherwise empty
     */
    public record Candidate(String node, boolean isCoordinatorNode, NodeStatus status, String reason) {}

    /** An action and its reason. */
    public sealed interface Decision {
        Reason reason();
    }

    /** Keep the current node. */
    public record Keep(Reason reason) implements Decision {}

    /** Switch to the candidate with this index. */
    public record SwitchTo(int candidateIndex, Reason reason) implements Decision {}

    /** Ask the coordinator's node to open the shards. */
    public record OpenOnCoordinator(Reason reason) implements Decision {}

    /**
     * Retry all nodes that lack shards.
     *
     * @param last whether this is the final attempt before the run fails
     */
    public record RetryNodes(boolean last, Reason reason) implements Decision {}

    /** No node can feed the run yet. */
    public record Wait(Reason reason) implements Decision {}

    /** No node can feed the run, and waiting will not help. */
    public record Fail(Reason reason) implements Decision {}

    private FeedRule() {}

    /**
     * Decides on the next action. Call it after every change.
     *
     * @param candidates all nodes, including the coordinator's
     * @param current the index of the feeding node, or -1
     * @param failoverReason why the previous feeding node is no longer a candidate, or empty
     * @param isNewRun whether the run is new. If so, all nodes must reply first, so that their shards can be compared.
     */
    public static Decision decide(
            List<Candidate> candidates,
            int current,
            Reason failoverReason,
            boolean isNewRun,
            JoinOutlook joinOutlook,
            Retry retry) {
        Candidate currentNode = current < 0 ? null : candidates.get(current);
        if (currentNode != null && currentNode.status() == NodeStatus.HAS_SHARDS) {
            return new Keep(ReasonCode.FEED_STAYS.of(currentNode.node()));
        }
        List<String> opening = names(candidates, NodeStatus.QUERIED);
        if (isNewRun && !opening.isEmpty()) {
            return new Wait(ReasonCode.FEED_OPENING.of(String.join(", ", opening)));
        }
        int next = findNodeWithShards(candidates);
        if (next >= 0) {
            return new SwitchTo(
                    next,
                    (currentNode == null ? failoverReason : lossReason(currentNode))
                            .and(selectionReason(
                                    candidates.get(next), currentNode == null && failoverReason.isEmpty())));
        }
        if (!opening.isEmpty()) {
            return new Wait(ReasonCode.FEED_OPENING.of(String.join(", ", opening)));
        }
        boolean anyFailed = candidates.stream().anyMatch(candidate -> candidate.status() == NodeStatus.FAILED);
        boolean unasked = candidates.stream().anyMatch(candidate -> candidate.status() == NodeStatus.NOT_QUERIED);
        if (unasked && joinOutlook == JoinOutlook.AWAITED && !anyFailed) {
            return waitOrRetry(ReasonCode.FEED_AWAITS_NODES.of(), candidates, retry);
        }
        if (unasked) {
            return new OpenOnCoordinator(withReasons(ReasonCode.NO_DATA_NODE_HAS_SHARDS.of(), candidates));
        }
        if (currentNode != null && currentNode.status() == NodeStatus.UNRESPONSIVE) {
            return waitOrRetry(
                    withReasons(ReasonCode.ONLY_FEED_SILENT.of(currentNode.node()), candidates), candidates, retry);
        }
        if (!anyFailed && joinOutlook != JoinOutlook.NONE) {
            return waitOrRetry(ReasonCode.FEED_AWAITS_SHARDS.of(noFeedReason(candidates)), candidates, retry);
        }
        return retry.beforeFailing() && anyLacksShards(candidates)
                ? new RetryNodes(true, noFeedReason(candidates))
                : new Fail(noFeedReason(candidates));
    }

    private static Decision waitOrRetry(Reason reason, List<Candidate> candidates, Retry retry) {
        return retry.due() && anyLacksShards(candidates) ? new RetryNodes(false, reason) : new Wait(reason);
    }

    private static boolean anyLacksShards(List<Candidate> candidates) {
        return candidates.stream().anyMatch(candidate -> candidate.status() == NodeStatus.MISSING_SHARDS);
    }

    private static List<String> names(List<Candidate> candidates, NodeStatus status) {
        return candidates.stream()
                .filter(candidate -> candidate.status() == status)
                .map(Candidate::node)
                .toList();
    }

    /**
     * Returns the index of the first data node with the shards, else of the coordinator's node if it has them, else -1.
     */
    private static int findNodeWithShards(List<Candidate> candidates) {
        int coordinatorIndex = -1;
        for (int i = 0; i < candidates.size(); i++) {
            if (candidates.get(i).status() == NodeStatus.HAS_SHARDS) {
                if (!candidates.get(i).isCoordinatorNode()) {
                    return i;
                }
                coordinatorIndex = i;
            }
        }
        return coordinatorIndex;
    }

    private static Reason lossReason(Candidate lost) {
        return switch (lost.status()) {
            case UNRESPONSIVE -> ReasonCode.FEED_SILENT.of(lost.node());
            case QUERIED -> ReasonCode.FEED_OUTDATED.of(lost.node());
            case NOT_QUERIED, HAS_SHARDS, MISSING_SHARDS, FAILED ->
                ReasonCode.FEED_BROKE.of(lost.node(), lost.reason());
        };
    }

    private static Reason selectionReason(Candidate next, boolean isInitialChoice) {
        return isInitialChoice ? ReasonCode.FEED_CHOSEN.of(next.node()) : ReasonCode.FEED_REPLACED.of(next.node());
    }

    private static Reason withReasons(Reason summary, List<Candidate> candidates) {
        Reason details = Reason.combine(candidates.stream()
                .filter(candidate -> !candidate.reason().isEmpty())
                .map(candidate -> ReasonCode.NAMED.of(candidate.node(), candidate.reason()))
                .toList());
        return details.isEmpty() ? summary : ReasonCode.NAMED.of(summary, details);
    }

    private static Reason noFeedReason(List<Candidate> candidates) {
        return candidates.size() == 1
                ? Reason.plain(candidates.get(0).reason())
                : withReasons(ReasonCode.NO_NODE_HAS_SHARDS.of(), candidates);
    }
}
