package org.steelworks.text.grammar;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;

/** A language of byte strings, which is never empty. Immutable, and compared by identity, so parts can be shared. */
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
    final int least;

    final int most;
    /** The first state of a computed language. */
    final Progress first;

    private final long shortest;

    private Grammar(Kind kind, List<Grammar> parts, byte[] bytes, int least, int most, long shortest) {
        this(kind, parts, bytes, least, most, shortest, null);
    }

    private Grammar(Kind kind, List<Grammar> parts, byte[] bytes, int least, int most, long shortest, Progress first) {
        this.first = first;
        this.kind = kind;
        this.parts = parts;
        this.bytes = bytes;
        this.least = least;
        this.most = most;
        this.shortest = Math.min(shortest, Integer.MAX_VALUE);
    }

    /** One byte with a value from {@code least} to {@code most}. */
    public static Grammar range(int least, int most) {
        return new Grammar(Kind.BYTE, List.of(), null, least, most, 1);
    }

    /** One of some ASCII characters. */
    static Grammar oneOf(String characters) {
        return choice(characters.chars().mapToObj(value -> range(value, value)).toList());
    }

    /** A text in UTF-8. */
    public static Grammar literal(String text) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        return new Grammar(Kind.LITERAL, List.of(), bytes, 0, 0, bytes.length);
    }

    public static Grammar sequence(Grammar... parts) {
        long shortest = Stream.of(parts).mapToLong(Grammar::shortest).sum();
        return new Grammar(Kind.SEQUENCE, List.of(parts), null, 0, 0, shortest);
    }

    public static Grammar choice(Grammar... options) {
        return choice(List.of(options));
    }

    /** One of the options, of which there must be at least one. */
    public static Grammar choice(List<Grammar> options) {
        long shortest = options.stream().mapToLong(Grammar::shortest).min().orElseThrow();
        return options.size() == 1
                ? options.get(0)
                : new Grammar(Kind.CHOICE, List.copyOf(options), null, 0, 0, shortest);
    }

    /** Repeats a part from {@code least} to {@code most} times. The part must not match the empty text. */
    public static Grammar repeat(Grammar part, int least, int most) {
        return new Grammar(Kind.REPEAT, List.of(part), null, least, most, part.shortest * least);
    }

    public static Grammar optional(Grammar part) {
        return choice(EMPTY, part);
    }

    /** Any text without the marker, or any text up to its first marker and then {@code rest}. */
    public static Grammar textUntil(String marker, Grammar rest) {
        return new Grammar(Kind.TEXT_UNTIL, List.of(rest), marker.getBytes(StandardCharsets.UTF_8), 0, 0, 0);
    }

    /** Any text up to its first marker, which must come, and then {@code rest}. */
    public static Grammar textThrough(String marker, Grammar rest) {
        byte[] bytes = marker.getBytes(StandardCharsets.UTF_8);
        return new Grammar(Kind.TEXT_UNTIL, List.of(rest), bytes, 1, 1, bytes.length + rest.shortest);
    }

    /** A part that is read once for all options that reach it together. Nested unions would otherwise multiply positions. */
    static Grammar shared(Grammar part) {
        return new Grammar(Kind.SHARED, List.of(part), null, 0, 0, part.shortest);
    }

    /** A language whose states are computed while a text is read. */
    static Grammar computed(Progress first, long shortest) {
        return new Grammar(Kind.COMPUTED, List.of(), null, 0, 0, shortest, first);
    }

    /** A lower bound on the length of a text in bytes, which is at most {@link Integer#MAX_VALUE}. */
    long shortest() {
        return shortest;
    }
}
