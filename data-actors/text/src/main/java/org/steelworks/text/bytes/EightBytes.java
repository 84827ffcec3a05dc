package org.steelworks.text.bytes;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Searches eight bytes at once, as one little-endian long. A search returns marks: the high bit of each matching byte.
 * Only the first mark is reliable, because a match may also mark later bytes.
 */
public final class EightBytes {
    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long LOW_BITS = 0x0101010101010101L;
    private static final long HIGH_BITS = 0x8080808080808080L;

    private EightBytes() {}

    /** Reads {@code bytes[at, at + 8)}. */
    public static long get(byte[] bytes, int at) {
        return (long) LONGS.get(bytes, at);
    }

    /** Writes {@code bytes[at, at + 8)}. */
    public static void set(byte[] bytes, int at, long eight) {
        LONGS.set(bytes, at, eight);
    }

    /** Marks the bytes that equal an ASCII character. */
    public static long equalTo(long eight, char ascii) {
        return below(eight ^ (LOW_BITS * ascii), (char) 1);
    }

    /** Marks the bytes whose unsigned value is below that of an ASCII character. */
    public static long below(long eight, char ascii) {
        return (eight - LOW_BITS * ascii) & ~eight & HIGH_BITS;
    }

    /** Whether all eight bytes are ASCII. */
    public static boolean isAscii(long eight) {
        return (eight & HIGH_BITS) == 0;
    }

    /** The index of the first marked byte, or 8 if none is marked. */
    public static int first(long marks) {
        return Long.numberOfTrailingZeros(marks) >>> 3;
    }
}
