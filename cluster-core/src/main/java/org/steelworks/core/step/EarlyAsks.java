package org.steelworks.core.step;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;

/** Holds peers' requests for the weights or state of a step that is not yet applied. They are answered once it is. */
final class EarlyAsks {
    private record Ask(int peer, Item item) {}

    private final Set<Ask> asks = new LinkedHashSet<>();

    void add(int peer, Item item) {
        if (item.kind() == ItemKind.WEIGHTS || item.kind() == ItemKind.STATE) {
            asks.add(new Ask(peer, item));
        }
    }

    void clear() {
        asks.clear();
    }

    /** Drops a request whose item was sent before the whole step was applied. */
    void remove(int peer, Item item) {
        asks.remove(new Ask(peer, item));
    }

    /** Passes the requests for {@code step} to {@code send}, then drops them and all older ones. */
    void applied(long step, BiConsumer<Integer, Item> send) {
        for (Iterator<Ask> all = asks.iterator(); all.hasNext(); ) {
            Ask ask = all.next();
            if (ask.item.step() <= step) {
                all.remove();
                if (ask.item.step() == step) {
                    send.accept(ask.peer, ask.item);
                }
            }
        }
    }
}
