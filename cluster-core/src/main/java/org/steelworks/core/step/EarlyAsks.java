package org.steelworks.core.step;

import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.BiConsumer;

/** Weights and states that peers asked for before the step they are of was applied: they are sent once it is. */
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

    /** The item was sent without waiting for the whole step. */
    void remove(int peer, Item item) {
        asks.remove(new Ask(peer, item));
    }

    /** Hands over what was asked for of {@code step}, and forgets that and all older. */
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
