package org.steelworks.text.bpe;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Reads eight bytes at a time, with the first in the lowest bits. */
final class PackedBytes {
    /** The lowest bit of every byte. */
    static final long LOW_BITS = 0x0101010101010101L;
    /** The highest bit of every byte. */
    static final long HIGH_BITS = 0x8080808080808080L;

    private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private PackedBytes() {}

    /** The eight bytes at an offset. All must lie within the array. */
    static long at(byte[] text, int at) {
        return (long) LONGS.get(text, at);
    }

    /** The eight bytes at an offset, with zeros for those beyond the array. */
    static long padded(byte[] text, int at) {
        return at <= text.length - Long.BYTES ? at(text, at) : tail(text, at);
    }

    private static long tail(byte[] text, int at) {
        long bytes = 0;
        for (int i = text.length - 1; i >= at; i--) {
            bytes = (bytes << 8) | (text[i] & 0xFF);
        }
        return bytes;
    }

    /** The mask of the first {@code count} bytes, for a count from 1 to 8. */
    static long firstBytes(int count) {
        return -1L >>> (Long.SIZE - 8 * count);
    }

    /** The offset of the first occurrence of a byte in {@code text[from, to)}, or {@code to}. */
    static int indexOf(byte value, byte[] text, int from, int to) {
        long repeated = (value & 0xFF) * LOW_BITS;
        int at = from;
        for (; at <= to - Long.BYTES; at += Long.BYTES) {
            long difference = at(text, at) ^ repeated;
            long zeros = (difference - LOW_BITS) & ~difference & HIGH_BITS;
            if (zeros != 0) {
                return at + (Long.numberOfTrailingZeros(zeros) >> 3);
            }
        }
        while (at < to && text[at] != value) {
            at++;
        }
        return at;
    }
}
