package org.steelworks.text.grammar;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;

/** One parser configuration: an offset within a part of a grammar, and the continuation after that part. Immutable. */
final class Position {
    /** The end of the grammar. */
    static final Position END = new Position(Grammar.EMPTY, 0, null);

    /**
     * A dead state that accepts neither a byte nor the end of input. It is reachable only from positions returned by
     * {@link #withoutKeyTracking}; see {@link UniqueKeysGrammar.InKey}.
     */
    static final Position DEAD = new Position((continuation, into) -> {}, END);

    static final int BYTE_VALUES = 256;

    private static final int POSITION_BYTES = 96;
    private static final int KEY_BYTES = 40;

    private final Grammar part;
    /** The number of bytes, parts or repetitions consumed. */
    private final int consumed;

    /** The state of a dynamically computed grammar, used instead of {@link #part}. Null for ordinary positions. */
    private final DynamicState dynamicState;

    private final Position continuation;
    private final int hash;
    /**
     * The number of keys already used in the innermost uniqueness constraint. It counts towards the memory estimate,
     * because this position may hold its own copy of them.
     */
    private final int usedKeys;

    Position(Grammar part, int consumed, Position continuation) {
        this(part, consumed, null, continuation);
    }

    Position(DynamicState dynamicState, Position continuation) {
        this(Grammar.EMPTY, 0, dynamicState, continuation);
    }

    private Position(Grammar part, int consumed, DynamicState dynamicState, Position continuation) {
        this.dynamicState = dynamicState;
        this.part = part;
        this.consumed = consumed;
        this.continuation = continuation;
        this.usedKeys = dynamicState == null && continuation != null
                ? continuation.usedKeys
                : UniqueKeysGrammar.usedKeyCount(dynamicState);
        int mixed = (System.identityHashCode(part)
                        + 31 * consumed
                        + Objects.hashCode(dynamicState)
                        + (continuation == null ? 0 : continuation.hash))
                * 0x9e3779b1;
        this.hash = mixed ^ mixed >>> 15;
    }

    /** Returns the initial positions, before any byte is consumed. */
    static Set<Position> start(Grammar grammar) {
        return closure(new ArrayDeque<>(List.of(new Position(grammar, 0, END))));
    }

    /** Returns the positions after consuming a byte, or null if no position accepts it. */
    static Set<Position> after(Set<Position> positions, int byteValue) {
        Deque<Position> worklist = new ArrayDeque<>();
        for (Position position : positions) {
            Position after = position.isEnd() ? null : position.read(byteValue);
            if (after != null) {
                worklist.push(after);
            }
        }
        return worklist.isEmpty() ? null : closure(worklist);
    }

    /** Computes the epsilon closure: expands positions until each one consumes a byte or is the end. */
    private static Set<Position> closure(Deque<Position> worklist) {
        Set<Position> seen = new HashSet<>();
        Set<Position> consumingPositions = new HashSet<>();
        Map<Grammar, List<Position>> shared = new HashMap<>();
        while (!worklist.isEmpty()) {
            Position position = worklist.pop();
            if (seen.add(position) && (position.isEnd() || position.expand(worklist, shared))) {
                consumingPositions.add(position);
            }
            if (worklist.isEmpty()) {
                shared.forEach((part, continuations) -> worklist.push(new Position(part, 0, anyOf(continuations))));
                shared.clear();
            }
        }
        return consumingPositions;
    }

    private static Position anyOf(List<Position> options) {
        return options.size() == 1 ? options.get(0) : new Position((continuation, into) -> into.addAll(options), END);
    }

    /** Returns the boundaries of the byte ranges within which {@link #after} gives the same result. */
    static BitSet byteRangeBoundaries(Set<Position> positions) {
        BitSet byteRangeBoundaries = new BitSet(BYTE_VALUES + 1);
        byteRangeBoundaries.set(0);
        byteRangeBoundaries.set(BYTE_VALUES);
        positions.stream()
                .filter(position -> !position.isEnd())
                .forEach(position -> position.markByteRangeBoundaries(byteRangeBoundaries));
        return byteRangeBoundaries;
    }

    /**
     * Drops the tracked text of keys that are already unique. The result allows the same comma-free continuations, and
     * a subset of those with a comma. See {@link UniqueKeysGrammar.InKey}.
     */
    static Set<Position> withoutKeyTracking(Set<Position> positions) {
        return positions.stream()
                .map(position -> position.dynamicState instanceof ReadingState state
                        ? new Position(state.withoutKeyText(), position.continuation)
                        : position)
                .collect(Collectors.toSet());
    }

    /** An estimate of the memory that positions hold. */
    static long estimatedBytes(Set<Position> positions) {
        long estimatedBytes = (long) POSITION_BYTES * (positions.size() + 2);
        int keys = 0;
        for (Position position : positions) {
            estimatedBytes += position.dynamicState instanceof ReadingState state ? state.bytes() : 0;
            keys = Math.max(keys, position.usedKeys);
        }
        return estimatedBytes + (long) KEY_BYTES * keys;
    }

    private boolean isEnd() {
        return continuation == null;
    }

    /** Adds the positions that follow without reading a byte, and returns whether this one reads a byte. */
    private boolean expand(Deque<Position> into, Map<Grammar, List<Position>> shared) {
        if (dynamicState != null) {
            dynamicState.expand(continuation, into);
            return dynamicState instanceof ReadingState state && state.acceptsMoreBytes();
        }
        switch (part.kind) {
            case COMPUTED -> into.push(new Position(part.initialState, continuation));
            case SHARED ->
                shared.computeIfAbsent(part.parts.get(0), inner -> new ArrayList<>())
                        .add(continuation);
            case SEQUENCE -> {
                int left = part.parts.size() - consumed;
                into.push(
                        left == 0
                                ? continuation
                                : new Position(
                                        part.parts.get(consumed),
                                        0,
                                        left == 1 ? continuation : advanced(consumed + 1)));
            }
            case CHOICE -> part.parts.forEach(option -> into.push(new Position(option, 0, continuation)));
            case REPEAT -> {
                if (consumed >= part.min) {
                    into.push(continuation);
                }
                if (consumed < part.max) {
                    // Without a maximum, all counts from the minimum upward share a position.
                    int count = part.max == Grammar.UNBOUNDED ? Math.min(consumed + 1, part.min) : consumed + 1;
                    into.push(new Position(part.parts.get(0), 0, advanced(count)));
                }
            }
            case LITERAL -> {
                if (consumed < part.bytes.length) {
                    return true;
                }
                into.push(continuation);
            }
            case TEXT_UNTIL -> {
                if (part.min == 0) {
                    into.push(continuation);
                }
                return true;
            }
            case BYTE -> {
                return true;
            }
        }
        return false;
    }

    /** Returns the position after consuming a byte, or null if the byte is rejected. */
    private Position read(int byteValue) {
        if (dynamicState instanceof ReadingState state) {
            DynamicState next = state.read(byteValue);
            return next == null ? null : new Position(next, continuation);
        }
        if (part.kind == Grammar.Kind.BYTE) {
            return byteValue >= part.min && byteValue <= part.max ? continuation : null;
        }
        boolean matches = (part.bytes[consumed] & 0xFF) == byteValue;
        if (part.kind == Grammar.Kind.LITERAL) {
            return matches ? advanced(consumed + 1) : null;
        }
        if (!matches) {
            return advanced((part.bytes[0] & 0xFF) == byteValue ? 1 : 0);
        }
        return consumed + 1 < part.bytes.length
                ? advanced(consumed + 1)
                : new Position(part.parts.get(0), 0, continuation);
    }

    /** Marks the byte values at which the result of {@link #read} may differ from that of the value before. */
    private void markByteRangeBoundaries(BitSet byteRangeBoundaries) {
        if (dynamicState instanceof ReadingState state) {
            state.markEdges(byteRangeBoundaries);
            return;
        }
        if (part.kind == Grammar.Kind.BYTE) {
            byteRangeBoundaries.set(part.min);
            byteRangeBoundaries.set(part.max + 1);
            return;
        }
        int next = part.bytes[consumed] & 0xFF;
        byteRangeBoundaries.set(next, next + 2);
        if (part.kind == Grammar.Kind.TEXT_UNTIL) {
            int first = part.bytes[0] & 0xFF;
            byteRangeBoundaries.set(first, first + 2);
        }
    }

    private Position advanced(int count) {
        return new Position(part, count, continuation);
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // positions share their tails, which need no comparison
    public boolean equals(Object other) {
        if (!(other instanceof Position that)) {
            return false;
        }
        Position a = this;
        Position b = that;
        while (a != b) {
            if (a == null
                    || b == null
                    || a.hash != b.hash
                    || a.part != b.part
                    || a.consumed != b.consumed
                    || !Objects.equals(a.dynamicState, b.dynamicState)) {
                return false;
            }
            a = a.continuation;
            b = b.continuation;
        }
        return true;
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
