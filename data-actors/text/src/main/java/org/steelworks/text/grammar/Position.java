package org.steelworks.text.grammar;

import java.util.BitSet;
import java.util.Deque;

/** One way to continue a text: a place within a part of a grammar, and what follows that part. Immutable. */
final class Position {
    /** The end of the grammar. */
    static final Position END = new Position(Grammar.EMPTY, 0, null);

    private final Grammar part;
    /** How many bytes, parts or repetitions are done. */
    private final int done;

    private final Position then;
    private final int hash;

    Position(Grammar part, int done, Position then) {
        this.part = part;
        this.done = done;
        this.then = then;
        int mixed = (System.identityHashCode(part) + 31 * done + (then == null ? 0 : then.hash)) * 0x9e3779b1;
        this.hash = mixed ^ mixed >>> 15;
    }

    boolean isEnd() {
        return then == null;
    }

    /** Adds the positions that follow without reading a byte, and returns whether this one reads a byte. */
    boolean expand(Deque<Position> into) {
        switch (part.kind) {
            case SEQUENCE -> {
                int left = part.parts.size() - done;
                into.push(
                        left == 0
                                ? then
                                : new Position(part.parts.get(done), 0, left == 1 ? then : advanced(done + 1)));
            }
            case CHOICE -> part.parts.forEach(option -> into.push(new Position(option, 0, then)));
            case REPEAT -> {
                if (done >= part.least) {
                    into.push(then);
                }
                if (done < part.most) {
                    // counts that no limit tells apart share a position
                    int count = part.most == Grammar.UNBOUNDED ? Math.min(done + 1, part.least) : done + 1;
                    into.push(new Position(part.parts.get(0), 0, advanced(count)));
                }
            }
            case LITERAL -> {
                if (done < part.bytes.length) {
                    return true;
                }
                into.push(then);
            }
            case TEXT_UNTIL -> {
                if (part.least == 0) {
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

    /** The position after a byte, or null if the byte does not fit. */
    Position read(int value) {
        if (part.kind == Grammar.Kind.BYTE) {
            return value >= part.least && value <= part.most ? then : null;
        }
        boolean fits = (part.bytes[done] & 0xFF) == value;
        if (part.kind == Grammar.Kind.LITERAL) {
            return fits ? advanced(done + 1) : null;
        }
        if (!fits) {
            return advanced((part.bytes[0] & 0xFF) == value ? 1 : 0);
        }
        return done + 1 < part.bytes.length ? advanced(done + 1) : new Position(part.parts.get(0), 0, then);
    }

    /** Marks the byte values at which the result of {@link #read} may differ from that of the value before. */
    void markEdges(BitSet edges) {
        if (part.kind == Grammar.Kind.BYTE) {
            edges.set(part.least);
            edges.set(part.most + 1);
            return;
        }
        int next = part.bytes[done] & 0xFF;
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
        Position mine = this;
        Position theirs = that;
        while (mine != theirs) {
            if (mine == null || theirs == null || mine.part != theirs.part || mine.done != theirs.done) {
                return false;
            }
            mine = mine.then;
            theirs = theirs.then;
        }
        return true;
    }

    @Override
    public int hashCode() {
        return hash;
    }
}
