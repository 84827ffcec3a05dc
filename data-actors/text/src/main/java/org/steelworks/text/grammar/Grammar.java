package org.steelworks.text.grammar;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/**
 * A grammar over byte strings that matches at least one string. Immutable and compared by identity, so subgrammars can
 * be shared.
 */
public final class Grammar {
    /** The upper count of {@link #repeat} that means no limit. */
    public static final int UNBOUNDED = Integer.MAX_VALUE;

    /** Matches only the empty text. */
    public static final Grammar EMPTY = sequence();

    enum Kind {
        BYTE,
        LITERAL,
        SEQUENCE,
        CHOICE,
        REPEAT,
        TEXT_UNTIL,
        SHARED,
        COMPUTED
    }

    final Kind kind;
    final List<Grammar> parts;
    final byte[] bytes;
    /** The lower bound of a byte's value, a repetition count or a marker count. The next field is the upper bound. */
    final int min;

    final int max;
    /** The initial state of a {@code COMPUTED} grammar. */
    final DynamicState initialState;

    private final long minLength;

    private Grammar(Kind kind, List<Grammar> parts, byte[] bytes, int min, int max, long minLength) {
        this(kind, parts, bytes, min, max, minLength, null);
    }

    private Grammar(
            Kind kind, List<Grammar> parts, byte[] bytes, int min, int max, long minLength, DynamicState initialState) {
        this.initialState = initialState;
        this.kind = kind;
        this.parts = parts;
        this.bytes = bytes;
        this.min = min;
        this.max = max;
        this.minLength = Math.min(minLength, Integer.MAX_VALUE);
    }

    /** One byte with a value from {@code min} to {@code max}. */
    public static Grammar range(int min, int max) {
        return new Grammar(Kind.BYTE, List.of(), null, min, max, 1);
    }

    /** Matches any one of the given ASCII characters. */
    static Grammar oneOf(String characters) {
        return choice(characters.chars().mapToObj(value -> range(value, value)).toList());
    }

    /** Matches the UTF-8 encoding of the text. */
    public static Grammar literal(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return new Grammar(Kind.LITERAL, List.of(), bytes, 0, 0, bytes.length);
    }

    public static Grammar sequence(Grammar... parts) {
        long minLength = Stream.of(parts).mapToLong(Grammar::minLength).sum();
        return new Grammar(Kind.SEQUENCE, List.of(parts), null, 0, 0, minLength);
    }

    public static Grammar choice(Grammar... options) {
        return choice(List.of(options));
    }

    /** One of the options, of which there must be at least one. */
    public static Grammar choice(List<Grammar> options) {
        long minLength = options.stream().mapToLong(Grammar::minLength).min().orElseThrow();
        return options.size() == 1
                ? options.get(0)
                : new Grammar(Kind.CHOICE, List.copyOf(options), null, 0, 0, minLength);
    }

    /** Repeats a part from {@code min} to {@code max} times. The part must not match the empty text. */
    public static Grammar repeat(Grammar part, int min, int max) {
        return new Grammar(Kind.REPEAT, List.of(part), null, min, max, part.minLength * min);
    }

    public static Grammar optional(Grammar part) {
        return choice(EMPTY, part);
    }

    /** Matches arbitrary text. If the marker occurs, everything after its first occurrence must match {@code rest}. */
    public static Grammar textUntil(String marker, Grammar rest) {
        return new Grammar(Kind.TEXT_UNTIL, List.of(rest), marker.getBytes(StandardCharsets.UTF_8), 0, 0, 0);
    }

    /** Like {@link #textUntil}, but the marker is required. */
    public static Grammar textThrough(String marker, Grammar rest) {
        byte[] bytes = marker.getBytes(StandardCharsets.UTF_8);
        return new Grammar(Kind.TEXT_UNTIL, List.of(rest), bytes, 1, 1, bytes.length + rest.minLength);
    }

    /**
     * Marks a subgrammar to be matched once for all alternatives that enter it at the same point. Otherwise nested
     * unions would multiply the number of parser positions.
     */
    static Grammar shared(Grammar part) {
        return new Grammar(Kind.SHARED, List.of(part), null, 0, 0, part.minLength);
    }

    /** Creates a grammar whose states are computed lazily during matching. */
    static Grammar computed(DynamicState initialState, long minLength) {
        return new Grammar(Kind.COMPUTED, List.of(), null, 0, 0, minLength, initialState);
    }

    /** A lower bound on the length of a text in bytes, which is at most {@link Integer#MAX_VALUE}. */
    long minLength() {
        return minLength;
    }
}
