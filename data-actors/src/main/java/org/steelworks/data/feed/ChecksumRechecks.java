package org.steelworks.data.feed;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Verifies a shard's checksum again on the nodes that have served it. Only the latest check is pending, and a node is
 * asked once for it. A damaged shard gets no answer here, because its node reports the damage. It is used on the {@link
 * RunFeeder}'s thread.
 */
final class ChecksumRechecks {
    /** The number of the latest check that each node was asked for. */
    private final Map<ActorRef<RemoteFeed.Command>, Long> requested = new HashMap<>();

    /** The number of the latest check that each node has passed. */
    private final Map<ActorRef<RemoteFeed.Command>, Long> passed = new HashMap<>();

    /** Null if the latest check is answered. */
    private RunFeeder.Check pending;

    private long latest;

    void begin(RunFeeder.Check check) {
        pending = check;
        latest++;
    }

    void recordPass(ActorRef<RemoteFeed.Command> feed, long number) {
        passed.merge(feed, number, Math::max);
    }

    void forget(ActorRef<RemoteFeed.Command> feed) {
        requested.remove(feed);
        passed.remove(feed);
    }

    /**
     * Asks the feeding node and the check's other nodes, and answers the check once all of them have passed.
     *
     * @param withShards the nodes that have all of the run's shards open
     */
    void advance(FeedCandidate active, List<FeedCandidate> withShards) {
        if (pending == null) {
            return;
        }
        boolean intact = true;
        for (FeedCandidate candidate : withShards) {
            ActorRef<RemoteFeed.Command> feed = candidate.feed();
            if (feed.equals(active.feed()) || pending.nodes().contains(candidate.node())) {
                intact &= passed.getOrDefault(feed, 0L) == latest;
                if (requested.getOrDefault(feed, 0L) < latest) {
                    requested.put(feed, latest);
                    feed.tell(new RemoteFeed.Check(
                            new ShardSupervisor.Check(latest, pending.sha256(), pending.bytesPerSecond())));
                }
            }
        }
        if (intact) {
            pending.replyTo().tell(new RunFeeder.Intact(pending.sha256()));
            pending = null;
        }
    }
}
