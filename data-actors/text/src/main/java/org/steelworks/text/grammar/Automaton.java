package org.steelworks.text.grammar;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A lazily built DFA for constrained decoding with a grammar. States, transitions and token masks are computed on first
 * use and cached. The cache is cleared when it is full, which does not affect results. Thread-safe.
 */
public final class Automaton {
    private static final long CACHE_BYTES = 8 << 20;

    /**
     * A DFA state: the set of grammar positions reachable after the input so far. Each position can still lead to a
     * full match.
     */
    public static final class State {
        private final Set<Position> positions;
        private final BitSet edges;
        private State[] next;
        private BitSet tokens;

        private State(Set<Position> positions) {
            this.positions = positions;
            this.edges = Position.edges(positions);
        }

        /** Whether the text may end here. */
        public boolean canEnd() {
            return positions.contains(Position.END);
        }

        /** Whether the text must end here. */
        public boolean mustEnd() {
            return canEnd() && positions.size() == 1;
        }
    }

    private final State dead = new State(Set.of());
    private final Map<Set<Position>, State> states = new HashMap<>();
    private final TokenTrie vocabulary;
    private final State start;
    private long cachedBytes;

    public Automaton(Grammar grammar, TokenTrie vocabulary) {
        this.vocabulary = vocabulary;
        this.start = state(Position.start(grammar));
    }

    /** The state of the empty text. */
    public State start() {
        return start;
    }

    /** The state after more bytes; empty if the grammar does not allow them. */
    public synchronized Optional<State> after(State from, byte[] bytes) {
        State state = from;
        for (int i = 0; i < bytes.length && state != null; i++) {
            state = step(state, bytes[i] & 0xFF);
        }
        return Optional.ofNullable(state);
    }

    /** Whether the grammar matches the whole text. */
    public boolean matches(String text) {
        return after(start, text.getBytes(StandardCharsets.UTF_8))
                .filter(State::canEnd)
                .isPresent();
    }

    /** Returns the mask of token IDs allowed in this state. The caller must not modify it. */
    public synchronized BitSet tokens(State state) {
        if (state.tokens == null) {
            Set<Position> forgetful = Position.forgetful(state.positions);
            state.tokens = forgetful.equals(state.positions)
                    ? vocabulary.walk(state, this)
                    : withCommas(state, tokens(state(forgetful)));
            cachedBytes += state.tokens.size() / Byte.SIZE;
        }
        return state.tokens;
    }

    /**
     * Completes a mask that was computed for the simplified {@link Position#forgetful} state, by adding the tokens with
     * a comma that only the exact state allows.
     */
    private BitSet withCommas(State state, BitSet baseMask) {
        BitSet all = (BitSet) baseMask.clone();
        vocabulary.withComma().forEach((id, bytes) -> {
            if (!all.get(id) && after(state, bytes).isPresent()) {
                all.set(id);
            }
        });
        return all;
    }

    /** The state after one byte, or null. The caller holds the lock. */
    State step(State from, int value) {
        State cached = from.next == null ? null : from.next[value];
        State to = cached == null ? computeStep(from, value) : cached;
        return to == dead ? null : to;
    }

    private State computeStep(State from, int value) {
        if (cachedBytes > CACHE_BYTES) {
            Stream.concat(Stream.of(start), states.values().stream()).forEach(state -> {
                state.next = null;
                state.tokens = null;
            });
            states.clear();
            cachedBytes = 0;
        }
        Set<Position> nextPositions = Position.after(from.positions, value);
        State to = nextPositions == null ? dead : state(nextPositions);
        if (from.next == null) {
            from.next = new State[Position.BYTE_VALUES];
            cachedBytes += Position.BYTE_VALUES * Integer.BYTES;
        }
        Arrays.fill(from.next, from.edges.previousSetBit(value), from.edges.nextSetBit(value + 1), to);
        return to;
    }

    private State state(Set<Position> key) {
        return states.computeIfAbsent(key, positions -> {
            cachedBytes += Position.bytes(positions);
            return new State(positions);
        });
    }
}
