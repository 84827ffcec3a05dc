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
     * {@link #forgetful}; see {@link Distinct.InKey}.
     */
    static final Position STUCK = new Position((then, into) -> {}, END);

    static final int BYTE_VALUES = 256;

    private static final int POSITION_BYTES = 96;
    private static final int KEY_BYTES = 40;

    private final Grammar part;
    /** The number of bytes, parts or repetitions consumed. */
    private final int consumed;

    /** The state of a dynamically computed grammar, used instead of {@link #part}. Null for ordinary positions. */
    private final Progress progress;

    private final Position then;
    private final int hash;
    /**
     * The number of keys already used in the innermost uniqueness constraint. It counts towards the memory estimate,
     * because this position may hold its own copy of them.
     */
    private final int usedKeys;

    Position(Grammar part, int consumed, Position then) {
        this(part, consumed, null, then);
    }

    Position(Progress progress, Position then) {
        this(Grammar.EMPTY, 0, progress, then);
    }

    private Position(Grammar part, int consumed, Progress progress, Position then) {
        this.progress = progress;
        this.part = part;
        this.consumed = consumed;
        this.then = then;
        this.usedKeys = progress == null && then != null ? then.usedKeys : Distinct.usedKeys(progress);
        int mixed = (System.identityHashCode(part)
                        + 31 * consumed
                        + Objects.hashCode(progress)
                        + (then == null ? 0 : then.hash))
                * 0x9e3779b1;
        this.hash = mixed ^ mixed >>> 15;
    }

    /** Returns the initial positions, before any byte is consumed. */
    static Set<Position> start(Grammar grammar) {
        return closure(new ArrayDeque<>(List.of(new Position(grammar, 0, END))));
    }

    /** Returns the positions after consuming a byte, or null if no position accepts it. */
    static Set<Position> after(Set<Position> positions, int value) {
        Deque<Position> open = new ArrayDeque<>();
        for (Position position : positions) {
            Position after = position.isEnd() ? null : position.read(value);
            if (after != null) {
                open.push(after);
            }
        }
        return open.isEmpty() ? null : closure(open);
    }

    /** Computes the epsilon closure: expands positions until each one consumes a byte or is the end. */
    private static Set<Position> closure(Deque<Position> open) {
        Set<Position> seen = new HashSet<>();
        Set<Position> reading = new HashSet<>();
        Map<Grammar, List<Position>> shared = new HashMap<>();
        while (!open.isEmpty()) {
            Position position = open.pop();
            if (seen.add(position) && (position.isEnd() || position.expand(open, shared))) {
                reading.add(position);
            }
            if (open.isEmpty()) {
                shared.forEach((part, followers) -> open.push(new Position(part, 0, anyOf(followers))));
                shared.clear();
            }
        }
        return reading;
    }

    private static Position anyOf(List<Position> options) {
        return options.size() == 1 ? options.get(0) : new Position((then, into) -> into.addAll(options), END);
    }

    /** Returns the boundaries of the byte ranges within which {@link #after} gives the same result. */
    static BitSet edges(Set<Position> positions) {
        BitSet edges = new BitSet(BYTE_VALUES + 1);
        edges.set(0);
        edges.set(BYTE_VALUES);
        positions.stream().filter(position -> !position.isEnd()).forEach(position -> position.markEdges(edges));
        return edges;
    }

    /**
     * Drops the tracked text of keys that are already unique. The result allows the same comma-free continuations, and
     * a subset of those with a comma. See {@link Distinct.InKey}.
     */
    static Set<Position> forgetful(Set<Position> positions) {
        return positions.stream()
                .map(position -> position.progress instanceof Distinct.InKey key
                        ? new Position(key.forgetful(), position.then)
                        : position)
                .collect(Collectors.toSet());
    }

    /** An estimate of the memory that positions hold. */
    static long bytes(Set<Position> positions) {
        long bytes = (long) POSITION_BYTES * (positions.size() + 2);
        int keys = 0;
        for (Position position : positions) {
            bytes += position.progress instanceof Distinct.InKey key ? key.bytes() : 0;
            keys = Math.max(keys, position.usedKeys);
        }
        return bytes + (long) KEY_BYTES * keys;
    }

    private boolean isEnd() {
        return then == null;
    }

    /** Adds the positions that follow without reading a byte, and returns whether this one reads a byte. */
    private boolean expand(Deque<Position> into, Map<Grammar, List<Position>> shared) {
        if (progress != null) {
            progress.expand(then, into);
            return progress instanceof Distinct.InKey key && key.reads();
        }
        switch (part.kind) {
            case COMPUTED -> into.push(new Position(part.first, then));
            case SHARED ->
                shared.computeIfAbsent(part.parts.get(0), inner -> new ArrayList<>())
                        .add(then);
            case SEQUENCE -> {
                int left = part.parts.size() - consumed;
                into.push(
                        left == 0
                                ? then
                                : new Position(part.parts.get(consumed), 0, left == 1 ? then : advanced(consumed + 1)));
            }
            case CHOICE -> part.parts.forEach(option -> into.push(new Position(option, 0, then)));
            case REPEAT -> {
                if (consumed >= part.min) {
                    into.push(then);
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
                into.push(then);
            }
            case TEXT_UNTIL -> {
                if (part.min == 0) {
                    into.push(then);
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
    private Position read(int value) {
        if (progress instanceof Distinct.InKey key) {
            Progress next = key.read(value);
            return next == null ? null : new Position(next, then);
        }
        if (part.kind == Grammar.Kind.BYTE) {
            return value >= part.min && value <= part.max ? then : null;
        }
        boolean fits = (part.bytes[consumed] & 0xFF) == value;
        if (part.kind == Grammar.Kind.LITERAL) {
            return fits ? advanced(consumed + 1) : null;
        }
        if (!fits) {
            return advanced((part.bytes[0] & 0xFF) == value ? 1 : 0);
        }
        return consumed + 1 < part.bytes.length ? advanced(consumed + 1) : new Position(part.parts.get(0), 0, then);
    }

    /** Marks the byte values at which the result of {@link #read} may differ from that of the value before. */
    private void markEdges(BitSet edges) {
        if (progress instanceof Distinct.InKey key) {
            key.markEdges(edges);
            return;
        }
        if (part.kind == Grammar.Kind.BYTE) {
            edges.set(part.min);
            edges.set(part.max + 1);
            return;
        }
        int next = part.bytes[consumed] & 0xFF;
        edges.set(next, next + 2);
        if (part.kind == Grammar.Kind.TEXT_UNTIL) {
            int first = part.bytes[0] & 0xFF;
            edges.set(first, first + 2);
        }
    }

    private Position advanced(int count) {
        return new Position(part, count, then);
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
                    || !Objects.equals(a.progress, b.progress)) {
                return false;
            }
            a = a.then;
            b = b.then;
        }
        return true;
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
