package org.steelworks.core.step;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;

/** Holds peers' requests for weights or state that this member is still computing or receiving. */
final class DeferredRequests {
    private final Map<Item, Set<Integer>> peersByItem = new LinkedHashMap<>();

    void add(int peer, Item item) {
        if (item.kind() == ItemKind.WEIGHTS || item.kind() == ItemKind.STATE) {
            peersByItem.computeIfAbsent(item, wanted -> new LinkedHashSet<>()).add(peer);
        }
    }

    void clear() {
        peersByItem.clear();
    }

    /** Drops the requests for an item, and returns the peers that made them. */
    Set<Integer> take(Item item) {
        return Objects.requireNonNullElse(peersByItem.remove(item), Set.of());
    }

    /** Passes the requests for {@code step} to {@code send}, then drops them and all older ones. */
    void onApplied(long step, BiConsumer<Integer, Item> send) {
        peersByItem.forEach((item, peers) -> {
            if (item.step() == step) {
                peers.forEach(peer -> send.accept(peer, item));
            }
        });
        peersByItem.keySet().removeIf(item -> item.step() <= step);
    }
}
