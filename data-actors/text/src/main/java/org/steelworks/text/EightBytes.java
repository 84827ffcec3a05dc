package org.steelworks.text;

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

    /** Reads eight bytes, with zeros for those beyond the array. */
    public static long padded(byte[] bytes, int at) {
        return at <= bytes.length - Long.BYTES ? get(bytes, at) : tail(bytes, at);
    }

    private static long tail(byte[] bytes, int at) {
        long eight = 0;
        for (int i = bytes.length - 1; i >= at; i--) {
            eight = (eight << 8) | (bytes[i] & 0xFF);
        }
        return eight;
    }

    /** The mask of the first {@code count} bytes, for a count from 1 to 8. */
    public static long firstBytes(int count) {
        return -1L >>> (Long.SIZE - 8 * count);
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

    /** Marks the bytes that begin a UTF-8 sequence of several bytes. All of these marks are reliable. */
    public static long leadBytes(long eight) {
        return eight & (eight << 1) & HIGH_BITS;
    }

    /** Whether all eight bytes are ASCII. */
    public static boolean isAscii(long eight) {
        return (eight & HIGH_BITS) == 0;
    }

    /** The index of the first marked byte, or 8 if none is marked. */
    public static int first(long marks) {
        return Long.numberOfTrailingZeros(marks) >>> 3;
    }

    /** The offset of the first occurrence of a byte in {@code bytes[from, to)}, or {@code to}. */
    public static int indexOf(byte value, byte[] bytes, int from, int to) {
        long repeated = (value & 0xFF) * LOW_BITS;
        int at = from;
        while (at + Long.BYTES <= to && below(get(bytes, at) ^ repeated, (char) 1) == 0) {
            at += Long.BYTES;
        }
        while (at < to && bytes[at] != value) {
            at++;
        }
        return at;
    }
}
