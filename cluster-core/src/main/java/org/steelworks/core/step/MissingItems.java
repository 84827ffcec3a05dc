package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The items that a member lacks, grouped by the peer that should send them. Items beyond the per-peer limit wait for
 * the next request.
 */
final class MissingItems {
    /** The maximum number of items per request, so that a request fits in one frame. */
    static final int MAX_ITEMS = 256;

    private final List<List<Item>> byPeer = new ArrayList<>();

    MissingItems(int memberCount) {
        for (int i = 0; i < memberCount; i++) {
            byPeer.add(new ArrayList<>());
        }
    }

    void add(int peer, Item item) {
        if (byPeer.get(peer).size() < MAX_ITEMS) {
            byPeer.get(peer).add(item);
        }
    }

    /** Peers that owe the same items, such as their {@link Prepared}, share one request. */
    void sendRequests(StepPort port) {
        Map<List<Item>, List<Integer>> peersByRequest = new LinkedHashMap<>();
        for (int peer : peers()) {
            peersByRequest
                    .computeIfAbsent(List.copyOf(byPeer.get(peer)), items -> new ArrayList<>())
                    .add(peer);
        }
        peersByRequest.forEach((items, peers) -> port.requestItems(peers, items));
    }

    List<Integer> peers() {
        List<Integer> peers = new ArrayList<>();
        for (int peer = 0; peer < byPeer.size(); peer++) {
            if (!byPeer.get(peer).isEmpty()) {
                peers.add(peer);
            }
        }
        return peers;
    }
}
