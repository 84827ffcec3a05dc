package org.steelworks.core.witness;

import java.util.List;
import java.util.Map;
import org.apache.pekko.actor.typed.ActorRef;

/** The messages between the job scheduler and a {@link Witness}. Every request may be repeated. */
public final class WitnessProtocol {
    /** A message has at most this many facts, or little more than {@link #MAX_CHARS} of content. */
    static final int MAX_FACTS = 200;

    static final int MAX_CHARS = 1 << 20;

    private WitnessProtocol() {}

    /** A message between nodes, serialized with Jackson CBOR. */
    public interface Message {}

    /**
     * @param number identifies the request in its answer
     * @param cluster the id of the scheduler's cluster, or empty if it has none yet
     */
    public record Sender(long number, String cluster, ActorRef<Answer> replyTo) {}

    public sealed interface Request extends Message {
        Sender sender();
    }

    /** Lists one page of the facts whose keys sort after {@code after}. */
    public record ListFacts(Sender sender, String after) implements Request {}

    public record Fetch(Sender sender, List<String> keys) implements Request {}

    /**
     * Stores facts, except where the witness has a newer version.
     *
     * @param considered newer versions that the scheduler has read and rejected, which may be replaced too
     */
    public record Keep(Sender sender, List<Fact> facts, Map<String, Long> considered) implements Request {}

    public sealed interface Answer extends Message {
        long number();
    }

    /** An empty page marks the end. */
    public record Listed(long number, Map<String, Long> versions) implements Answer {}

    /**
     * The answer for some of the requested keys.
     *
     * @param damaged the keys whose facts cannot be read
     */
    public record Fetched(long number, List<Fact> facts, List<String> damaged) implements Answer {}

    /** @param hasNewer whether the witness has a version that the scheduler has not read */
    public record Kept(long number, boolean hasNewer) implements Answer {}

    public record Failed(long number, String reason) implements Answer {}
}
