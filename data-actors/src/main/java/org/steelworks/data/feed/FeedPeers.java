package org.steelworks.data.feed;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.core.aeron.DataPlane;
import org.steelworks.core.aeron.Endpoint;
import org.steelworks.core.aeron.PeerId;

/**
 * Reference-counts the streams to members, so that a process keeps its stream when it moves between runs. Not
 * thread-safe.
 */
final class FeedPeers {
    private final DataPlane plane;
    private final Map<PeerId, Integer> refCounts = new HashMap<>();

    FeedPeers(DataPlane plane) {
        this.plane = plane;
    }

    /**
     * Opens streams to all the peers, or to none on failure.
     *
     * @throws IllegalArgumentException if a peer is unreachable
     */
    void acquire(List<PeerId> peers, List<Endpoint> endpoints) {
        List<PeerId> acquired = new ArrayList<>();
        try {
            for (int i = 0; i < peers.size(); i++) {
                plane.connect(peers.get(i), endpoints.get(i));
                refCounts.merge(peers.get(i), 1, Integer::sum);
                acquired.add(peers.get(i));
            }
        } catch (IllegalArgumentException e) {
            release(acquired);
            throw e;
        }
    }

    /** Releases the streams and closes those that are no longer used. */
    void release(List<PeerId> peers) {
        for (PeerId peer : peers) {
            if (refCounts.merge(peer, -1, Integer::sum) == 0) {
                refCounts.remove(peer);
                plane.disconnect(peer);
            }
        }
    }
}
