package org.steelworks.data.feed;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.steelworks.core.reason.Reason;
import org.steelworks.core.reason.ReasonCode;
import org.steelworks.data.plan.FeedRule;
import org.steelworks.data.plan.FeedRule.NodeStatus;

/**
 * The nodes that may feed a run, the one that does, and the retries of those that lack shards. It supplies the inputs
 * of {@link FeedRule}, records what was done about a decision, and sends no message. It is used on the {@link
 * RunFeeder}'s thread.
 *
 * <p>Nodes that lacked shards may have received them since. They are therefore retried periodically while the run has
 * no feed, and once more before the run fails.
 */
final class FeedFailover {
    /** The time that data nodes get to rejoin after a control node restarts. */
    private static final long REJOIN_WAIT_S = 15;

    /** How long a newly started coordinator waits for a node that has the shards. */
    private static final long SHARD_WAIT_NS = 60_000_000_000L;

    /** The interval for retrying nodes that lack the shards, while the run has no feed. */
    static final long RETRY_INTERVAL_NS = 15_000_000_000L;

    /** The maximum time for several control nodes to form a cluster, after which runs start immediately. */
    private static final long CLUSTER_FORMATION_S = 90;
    /**
     * The time to discover the data nodes of a new cluster. Without this wait, the coordinator's node would feed the
     * run, and losing that node would pause it.
     */
    private static final long DISCOVERY_WAIT_NS = 2_000_000_000L;

    private final RunFeeder.LocalNode local;
    private final Function<FeedCandidate, FeedRule.Candidate> statusOf;
    private final LongSupplier nanoClock;
    private final long startNs;
    private final Map<ActorRef<RemoteFeed.Command>, FeedCandidate> candidates = new LinkedHashMap<>();
    private final Map<ActorRef<RemoteFeed.Command>, Reason> hashProgress = new HashMap<>();
    /** Null while no candidate is selected. */
    private ActorRef<RemoteFeed.Command> activeFeed;

    /** Why the selected node is no longer a candidate. */
    private Reason failoverReason = Reason.NONE;

    private boolean localAsked;
    private boolean everSelected;
    private long lastRetryNs;

    /** Whether replies to a periodic retry are pending. */
    private boolean retryPending;

    /** Whether the final retry before failing has been made. */
    private boolean finalRetryDone;

    /** @param statusOf a candidate's status with respect to all of the run's shards */
    FeedFailover(
            RunFeeder.LocalNode local, Function<FeedCandidate, FeedRule.Candidate> statusOf, LongSupplier nanoClock) {
        this.local = local;
        this.statusOf = statusOf;
        this.nanoClock = nanoClock;
        this.startNs = nanoClock.getAsLong();
        this.lastRetryNs = startNs;
    }

    /** Adds a candidate, or replaces its status. */
    void put(FeedCandidate candidate) {
        candidates.put(candidate.feed(), candidate);
        localAsked |= candidate.local();
    }

    /** @param reason why the run fails over, if the node feeds it */
    void remove(FeedCandidate candidate, Reason reason) {
        candidates.remove(candidate.feed());
        hashProgress.remove(candidate.feed());
        if (candidate.feed().equals(activeFeed)) {
            activeFeed = null;
            failoverReason = reason;
        }
    }

    void recordHashProgress(ActorRef<RemoteFeed.Command> feed, Reason progress) {
        hashProgress.put(feed, progress);
    }

    Optional<FeedCandidate> find(ActorRef<RemoteFeed.Command> feed) {
        return Optional.ofNullable(candidates.get(feed));
    }

    Optional<FeedCandidate> active() {
        return find(activeFeed);
    }

    /** The candidates, in the order to which {@link FeedRule.SwitchTo} refers. */
    List<FeedCandidate> candidates() {
        return List.copyOf(candidates.values());
    }

    List<FeedCandidate> withStatus(NodeStatus status) {
        return candidates.values().stream()
                .filter(candidate -> statusOf.apply(candidate).status() == status)
                .toList();
    }

    /** @param uptimeS the age of the actor system */
    FeedRule.Decision decide(boolean isNewRun, long uptimeS) {
        List<FeedRule.Candidate> statuses =
                new ArrayList<>(candidates.values().stream().map(statusOf).toList());
        if (!localAsked) {
            statuses.add(new FeedRule.Candidate(local.name(), true, NodeStatus.NOT_QUERIED, ""));
        }
        FeedRule.Retry retry = new FeedRule.Retry(
                nanoClock.getAsLong() - lastRetryNs >= RETRY_INTERVAL_NS, everSelected && !finalRetryDone);
        int current = active().map(candidates()::indexOf).orElse(-1);
        return FeedRule.decide(statuses, current, failoverReason, isNewRun, joinOutlook(uptimeS), retry);
    }

    private FeedRule.JoinOutlook joinOutlook(long uptimeS) {
        if (!local.joinable()) {
            return FeedRule.JoinOutlook.NONE;
        }
        if (uptimeS < REJOIN_WAIT_S
                || (uptimeS < CLUSTER_FORMATION_S && nanoClock.getAsLong() - startNs < DISCOVERY_WAIT_NS)) {
            return FeedRule.JoinOutlook.AWAITED;
        }
        boolean keepWaiting = everSelected || nanoClock.getAsLong() - startNs < SHARD_WAIT_NS;
        return keepWaiting ? FeedRule.JoinOutlook.POSSIBLE : FeedRule.JoinOutlook.NONE;
    }

    /** Makes the candidate the feeding node, and returns whether it succeeds another. */
    boolean select(FeedCandidate candidate) {
        boolean isFailover = everSelected;
        activeFeed = candidate.feed();
        failoverReason = Reason.NONE;
        finalRetryDone = false;
        everSelected = true;
        return isFailover;
    }

    /** Removes and returns the candidates that lack shards. The caller asks their nodes again. */
    List<FeedCandidate> beginRetry(FeedRule.RetryNodes retry) {
        retryPending = !retry.last();
        finalRetryDone |= retry.last();
        lastRetryNs = nanoClock.getAsLong();
        List<FeedCandidate> lacking = withStatus(NodeStatus.MISSING_SHARDS);
        for (FeedCandidate candidate : lacking) {
            remove(
                    candidate,
                    ReasonCode.FEED_BROKE.of(
                            candidate.node(), statusOf.apply(candidate).reason()));
        }
        return lacking;
    }

    /** Returns the reason to report for a wait. It is empty during a periodic retry, which keeps the earlier reason. */
    Optional<Reason> onWait(FeedRule.Wait wait) {
        retryPending &= !withStatus(NodeStatus.QUERIED).isEmpty();
        if (retryPending) {
            return Optional.empty();
        }
        return Optional.of(
                wait.reason().is(ReasonCode.FEED_OPENING) ? hashProgress().orElse(wait.reason()) : wait.reason());
    }

    private Optional<Reason> hashProgress() {
        return candidates.values().stream()
                .filter(candidate -> candidate.status().nodeStatus() == NodeStatus.QUERIED)
                .flatMap(candidate -> Optional.ofNullable(hashProgress.get(candidate.feed())).stream())
                .findFirst();
    }

    /** Returns an error if another node has different shards under the run's paths. */
    Optional<String> disagreement(FeedCandidate first) {
        for (FeedCandidate other : candidates.values()) {
            if (other.status().opened() != null) {
                String difference = first.status()
                        .opened()
                        .listing()
                        .difference(other.status().opened().listing());
                if (!difference.isEmpty()) {
                    return Optional.of("nodes have different shards under the paths of data.train, so neither set is "
                            + "used for training: of " + first.node() + " and " + other.node() + ", " + difference
                            + "; copy the right ones to both");
                }
            }
        }
        return Optional.empty();
    }
}
