package org.steelworks.core.step;

import java.util.ArrayList;
import java.util.List;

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

    void sendRequests(StepPort port) {
        for (int peer = 0; peer < byPeer.size(); peer++) {
            if (!byPeer.get(peer).isEmpty()) {
                port.requestItems(peer, List.copyOf(byPeer.get(peer)));
            }
        }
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
