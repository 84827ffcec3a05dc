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
        private final BitSet byteClassBoundaries;
        private State[] transitions;
        private BitSet tokenMask;

        private State(Set<Position> positions) {
            this.positions = positions;
            this.byteClassBoundaries = Position.byteRangeBoundaries(positions);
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
    public synchronized Optional<State> advance(State from, byte[] bytes) {
        State state = from;
        for (int i = 0; i < bytes.length && state != null; i++) {
            state = step(state, bytes[i] & 0xFF);
        }
        return Optional.ofNullable(state);
    }

    /** Whether the grammar matches the whole text. */
    public boolean matches(String text) {
        return advance(start, text.getBytes(StandardCharsets.UTF_8))
                .filter(State::canEnd)
                .isPresent();
    }

    /** Returns the mask of token IDs allowed in this state. The caller must not modify it. */
    public synchronized BitSet tokenMask(State state) {
        if (state.tokenMask == null) {
            Set<Position> simplifiedPositions = Position.withoutKeyTracking(state.positions);
            state.tokenMask = simplifiedPositions.equals(state.positions)
                    ? vocabulary.allowedTokens(state, this)
                    : addCommaTokens(state, tokenMask(state(simplifiedPositions)));
            cachedBytes += state.tokenMask.size() / Byte.SIZE;
        }
        return state.tokenMask;
    }

    /**
     * Completes a mask that was computed for the simplified {@link Position#withoutKeyTracking} state, by adding the tokens with
     * a comma that only the exact state allows.
     */
    private BitSet addCommaTokens(State state, BitSet baseMask) {
        BitSet all = (BitSet) baseMask.clone();
        vocabulary.tokensWithComma().forEach((id, bytes) -> {
            if (!all.get(id) && advance(state, bytes).isPresent()) {
                all.set(id);
            }
        });
        return all;
    }

    /** The state after one byte, or null. The caller holds the lock. */
    State step(State from, int byteValue) {
        State cached = from.transitions == null ? null : from.transitions[byteValue];
        State to = cached == null ? computeStep(from, byteValue) : cached;
        return to == dead ? null : to;
    }

    private State computeStep(State from, int byteValue) {
        if (cachedBytes > CACHE_BYTES) {
            Stream.concat(Stream.of(start), states.values().stream()).forEach(state -> {
                state.transitions = null;
                state.tokenMask = null;
            });
            states.clear();
            cachedBytes = 0;
        }
        Set<Position> nextPositions = Position.after(from.positions, byteValue);
        State to = nextPositions == null ? dead : state(nextPositions);
        if (from.transitions == null) {
            from.transitions = new State[Position.BYTE_VALUES];
            cachedBytes += Position.BYTE_VALUES * Integer.BYTES;
        }
        Arrays.fill(
                from.transitions,
                from.byteClassBoundaries.previousSetBit(byteValue),
                from.byteClassBoundaries.nextSetBit(byteValue + 1),
                to);
        return to;
    }

    private State state(Set<Position> key) {
        return states.computeIfAbsent(key, positions -> {
            cachedBytes += Position.estimatedBytes(positions);
            return new State(positions);
        });
    }
}
