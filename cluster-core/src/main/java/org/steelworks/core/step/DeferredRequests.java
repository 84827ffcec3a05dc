package org.steelworks.core.step;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;

/** Holds peers' requests for the weights or state of a step that is not yet applied. They are answered once it is. */
final class DeferredRequests {
    private record Request(int peer, Item item) {}

    private final Set<Request> requests = new LinkedHashSet<>();

    void add(int peer, Item item) {
        if (item.kind() == ItemKind.WEIGHTS || item.kind() == ItemKind.STATE) {
            requests.add(new Request(peer, item));
        }
    }

    void clear() {
        requests.clear();
    }

    /** Drops a request whose item was sent before the whole step was applied. */
    void remove(int peer, Item item) {
        requests.remove(new Request(peer, item));
    }

    /** Passes the requests for {@code step} to {@code send}, then drops them and all older ones. */
    void onApplied(long step, BiConsumer<Integer, Item> send) {
        for (Iterator<Request> iterator = requests.iterator(); iterator.hasNext(); ) {
            Request request = iterator.next();
            if (request.item.step() <= step) {
                iterator.remove();
                if (request.item.step() == step) {
                    send.accept(request.peer, request.item);
                }
            }
        }
    }
}
