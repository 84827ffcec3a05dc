package org.steelworks.core.witness;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.steelworks.core.witness.WitnessProtocol.Answer;
import org.steelworks.core.witness.WitnessProtocol.Failed;
import org.steelworks.core.witness.WitnessProtocol.Fetch;
import org.steelworks.core.witness.WitnessProtocol.Fetched;
import org.steelworks.core.witness.WitnessProtocol.Keep;
import org.steelworks.core.witness.WitnessProtocol.Kept;
import org.steelworks.core.witness.WitnessProtocol.ListFacts;
import org.steelworks.core.witness.WitnessProtocol.Listed;
import org.steelworks.core.witness.WitnessProtocol.Request;

/**
 * Keeps a copy of the journal's facts in one {@link FactStore}, and answers any scheduler of its cluster. It blocks on
 * the disk, so spawn it on the blocking dispatcher.
 */
public final class Witness {
    private static final int PAGE_SIZE = 5000;

    /** Acts on a fact before it is stored. If that fails, the scheduler sends the fact again. */
    @FunctionalInterface
    public interface Listener {
        Listener NONE = fact -> {};

        void onFact(Fact fact) throws IOException;
    }

    private final FactStore store;
    private final Supplier<String> cluster;
    private final Listener listener;
    private NavigableMap<String, Long> listing = new TreeMap<>();

    private Witness(FactStore store, Supplier<String> cluster, Listener listener) {
        this.store = store;
        this.cluster = cluster;
        this.listener = listener;
    }

    /** @param cluster returns the id of this node's cluster, or an empty string while it has none */
    public static Behavior<Request> create(FactStore store, Supplier<String> cluster, Listener listener) {
        Witness witness = new Witness(store, cluster, listener);
        return Behaviors.receiveMessage(request -> {
            request.sender().replyTo().tell(witness.answer(request));
            return Behaviors.same();
        });
    }

    private Answer answer(Request request) {
        long number = request.sender().number();
        try {
            String own = cluster.get();
            if (!own.isEmpty() && !own.equals(request.sender().cluster())) {
                return new Failed(number, "it belongs to another cluster");
            } else if (request instanceof ListFacts list) {
                return new Listed(number, page(list.after()));
            }
            return request instanceof Fetch fetch ? fetch(number, fetch.keys()) : keep(number, (Keep) request);
        } catch (IOException | RuntimeException e) {
            return new Failed(number, e.toString());
        }
    }

    private Map<String, Long> page(String after) throws IOException {
        if (after.isEmpty()) {
            listing = store.versions();
        }
        Map<String, Long> page = new TreeMap<>();
        listing.tailMap(after, false).entrySet().stream()
                .limit(PAGE_SIZE)
                .forEach(entry -> page.put(entry.getKey(), entry.getValue()));
        return page;
    }

    private Answer fetch(long number, List<String> keys) throws IOException {
        List<Fact> facts = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        long chars = 0;
        for (int i = 0; i < keys.size() && chars < WitnessProtocol.MAX_CHARS; i++) {
            Optional<Fact> fact = store.read(keys.get(i));
            if (fact.isPresent()) {
                facts.add(fact.get());
                chars += fact.get().content().length();
            } else {
                damaged.add(keys.get(i));
            }
        }
        return new Fetched(number, facts, damaged);
    }

    private Answer keep(long number, Keep keep) throws IOException {
        boolean hasNewer = false;
        for (Fact fact : keep.facts()) {
            long stored = store.version(fact.key());
            if (stored < fact.version() || stored == keep.considered().getOrDefault(fact.key(), -1L)) {
                listener.onFact(fact);
                store.write(fact);
            } else {
                hasNewer |= stored > fact.version();
            }
        }
        return new Kept(number, hasNewer);
    }
}
