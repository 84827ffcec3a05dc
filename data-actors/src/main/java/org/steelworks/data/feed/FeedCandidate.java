package org.steelworks.data.feed;

import org.apache.pekko.actor.typed.ActorRef;

/**
 * A node that may feed a run.
 *
 * @param local whether it is the coordinator's node
 * @param status what its proxy last reported, which ignores the shards that were added to the run since
 */
record FeedCandidate(ActorRef<FeedHost.Command> host, boolean local, RemoteFeed.Status status) {
    /** The node's proxy, which identifies the candidate. A node that is retried gets a new one. */
    ActorRef<RemoteFeed.Command> feed() {
        return status.from();
    }

    String node() {
        return status.node();
    }
}
