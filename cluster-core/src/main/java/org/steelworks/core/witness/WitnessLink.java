package org.steelworks.core.witness;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;
import org.steelworks.core.witness.WitnessProtocol.Answer;
import org.steelworks.core.witness.WitnessProtocol.Failed;
import org.steelworks.core.witness.WitnessProtocol.Fetch;
import org.steelworks.core.witness.WitnessProtocol.Fetched;
import org.steelworks.core.witness.WitnessProtocol.Keep;
import org.steelworks.core.witness.WitnessProtocol.Kept;
import org.steelworks.core.witness.WitnessProtocol.ListFacts;
import org.steelworks.core.witness.WitnessProtocol.Listed;
import org.steelworks.core.witness.WitnessProtocol.Request;
import org.steelworks.core.witness.WitnessProtocol.Sender;

/**
 * The scheduler's side of one {@link Witness}. It lists the witness's facts, and fetches those that may be newer than the
 * journal's. Only then does it send the facts that the witness lacks. One request is in flight at a time. Not thread-safe.
 */
public final class WitnessLink {
    private static final long RESEND_MS = 2_000;
    /** The scheduler stops waiting for a witness that is silent for this long, and compares with it later. */
    private static final long SILENCE_MS = 10_000;

    /** The journal's side of the comparison. */
    public interface Facts {
        Collection<String> keys();

        /** Returns 0 if the journal has no such fact. */
        long version(String key);

        Fact fact(String key);

        /** Whether the journal has a gap, so that a fact may lack a change although its version is current. */
        boolean hasGap();
    }

    /**
     * Where a witness is.
     *
     * @param id differs after each restart of the witness, because its disk may have changed
     */
    public record Address(String id, String node, ActorRef<Request> actor) {}

    /** A witness that has not answered or has failed since that time. An empty reason stands for silence. */
    public record Problem(String node, long sinceMs, String reason) {}

    private enum Phase {
        LISTING,
        FETCHING,
        KEEPING
    }

    private final Address address;
    private final Supplier<Sender> senders;
    /** The witness's versions that it has listed, as long as they differ from the journal's. */
    private final Map<String, Long> theirs = new TreeMap<>();

    private final Set<String> toFetch = new LinkedHashSet<>();
    private final Set<String> toKeep = new LinkedHashSet<>();

    private Phase phase = Phase.LISTING;
    private String listedThrough = "";
    private boolean listed;
    private @Nullable Request inFlight;
    private @Nullable Fetched fetched;
    private long sentMs;
    private long waitingSinceMs;
    private String failure = "";

    /** @param senders returns a sender with a number that no request has had */
    public WitnessLink(Address address, Supplier<Sender> senders) {
        this.address = address;
        this.senders = senders;
    }

    public String node() {
        return address.node();
    }

    /** Notes facts that the journal has changed. */
    public void onChanged(Collection<String> keys) {
        toKeep.addAll(keys);
    }

    /** Ignores an answer to another request. */
    public void onAnswer(Answer answer) {
        if (inFlight == null || inFlight.sender().number() != answer.number()) {
            return;
        } else if (answer instanceof Failed failed) {
            failure = failed.reason();
            return;
        }
        inFlight = null;
        failure = "";
        if (answer instanceof Listed page) {
            theirs.putAll(page.versions());
            listed = page.versions().isEmpty();
            listedThrough =
                    page.versions().keySet().stream().max(String::compareTo).orElse("");
        } else if (answer instanceof Fetched batch) {
            batch.facts().forEach(fact -> toFetch.remove(fact.key()));
            batch.facts().forEach(fact -> theirs.put(fact.key(), fact.version()));
            batch.damaged().forEach(toFetch::remove);
            batch.damaged().forEach(theirs::remove);
            fetched = batch;
        } else if (((Kept) answer).hasNewer()) {
            phase = Phase.LISTING;
            listed = false;
            theirs.clear();
        }
    }

    /** Returns fetched facts once. What they add to the journal must be committed before the next {@link #advance}. */
    public Optional<Fetched> takeFetched() {
        Optional<Fetched> batch = Optional.ofNullable(fetched);
        fetched = null;
        return batch;
    }

    /** Sends the next request, or repeats an overdue one. */
    public void advance(Facts own, long nowMs) {
        if (inFlight == null && fetched == null) {
            inFlight = next(own);
            waitingSinceMs = nowMs;
            sentMs = nowMs - RESEND_MS;
        }
        if (inFlight != null && Math.abs(nowMs - sentMs) >= RESEND_MS) {
            sentMs = nowMs;
            address.actor().tell(inFlight);
        }
    }

    private @Nullable Request next(Facts own) {
        if (phase == Phase.LISTING && !listed) {
            return new ListFacts(senders.get(), listedThrough);
        } else if (phase == Phase.LISTING) {
            phase = Phase.FETCHING;
            planFetches(own);
        }
        if (!toFetch.isEmpty()) {
            return new Fetch(
                    senders.get(),
                    toFetch.stream().limit(WitnessProtocol.MAX_FACTS).toList());
        } else if (phase == Phase.FETCHING) {
            phase = Phase.KEEPING;
            planKeeps(own);
        }
        return toKeep.isEmpty() ? null : keep(own);
    }

    /** The mark comes last, so that an interrupted recovery is noticed again. */
    private void planFetches(Facts own) {
        theirs.forEach((key, version) -> {
            if (Fact.isOfAJob(key) && (version > own.version(key) || own.hasGap())) {
                toFetch.add(key);
            }
        });
        Stream.of(Fact.DEVICES, Fact.RESTORED, Fact.MARK)
                .filter(theirs::containsKey)
                .forEach(toFetch::add);
    }

    private void planKeeps(Facts own) {
        toKeep.clear();
        for (String key : own.keys()) {
            if (own.version(key) == theirs.getOrDefault(key, 0L)) {
                theirs.remove(key);
            } else {
                toKeep.add(key);
            }
        }
    }

    /** The mark is sent only with the last changes, so a witness has everything up to its mark. */
    private Request keep(Facts own) {
        toKeep.remove(Fact.MARK);
        List<Fact> facts = new ArrayList<>();
        long chars = 0;
        while (!toKeep.isEmpty() && facts.size() < WitnessProtocol.MAX_FACTS && chars < WitnessProtocol.MAX_CHARS) {
            Fact fact = own.fact(toKeep.iterator().next());
            toKeep.remove(fact.key());
            facts.add(fact);
            chars += fact.content().length();
        }
        if (toKeep.isEmpty()) {
            facts.add(own.fact(Fact.MARK));
        }
        Map<String, Long> considered = new HashMap<>();
        facts.forEach(fact -> Optional.ofNullable(theirs.remove(fact.key()))
                .ifPresent(version -> considered.put(fact.key(), version)));
        return new Keep(senders.get(), facts, considered);
    }

    /** Whether the witness may still show that the journal has gone back, and is worth waiting for. */
    public boolean isComparing(long nowMs) {
        return phase != Phase.KEEPING && responds(nowMs);
    }

    /** Whether the witness lacks changes, and is worth waiting for. */
    public boolean isBehind(long nowMs) {
        return (inFlight != null || !toKeep.isEmpty()) && responds(nowMs);
    }

    public boolean isIdle() {
        return phase == Phase.KEEPING && inFlight == null && toKeep.isEmpty();
    }

    private boolean responds(long nowMs) {
        return inFlight == null || (failure.isEmpty() && Math.abs(nowMs - waitingSinceMs) < SILENCE_MS);
    }

    public Optional<Problem> problem(long nowMs) {
        return responds(nowMs) ? Optional.empty() : Optional.of(new Problem(address.node(), waitingSinceMs, failure));
    }
}
