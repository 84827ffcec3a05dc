package org.steelworks.text.bpe;

import java.nio.charset.StandardCharsets;
import org.steelworks.text.EightBytes;

/** Helpers for code points in UTF-8 byte arrays. The input must be valid unless stated otherwise. */
public final class Utf8 {
    private Utf8() {}

    /** The length of the sequence that starts with this lead byte. */
    static int length(byte leadByte) {
        return leadByte >= 0 ? 1 : leadByte < (byte) 0xE0 ? 2 : leadByte < (byte) 0xF0 ? 3 : 4;
    }

    /** Whether a byte continues a sequence. */
    static boolean isContinuation(byte value) {
        return value < (byte) 0xC0;
    }

    /** The bytes of the character at {@code offset}, with the first in the lowest bits. */
    static int packed(byte[] text, int offset) {
        byte leadByte = text[offset];
        return leadByte >= 0
                ? leadByte
                : (int) (EightBytes.padded(text, offset) & EightBytes.firstBytes(length(leadByte)));
    }

    /** Returns an ASCII character followed by {@code text[from, to)}. */
    static byte[] withPrefix(char prefix, byte[] text, int from, int to) {
        byte[] prefixed = new byte[to - from + 1];
        prefixed[0] = (byte) prefix;
        System.arraycopy(text, from, prefixed, 1, to - from);
        return prefixed;
    }

    /** The UTF-8 length of the first {@code units} UTF-16 units of a text. */
    static int bytes(String text, int units) {
        return text.substring(0, units).getBytes(StandardCharsets.UTF_8).length;
    }

    /** The code point at {@code offset}. */
    static int codePoint(byte[] text, int offset) {
        byte leadByte = text[offset];
        if (leadByte >= 0) {
            return leadByte;
        }
        if (leadByte < (byte) 0xE0) {
            return (leadByte & 0x1F) << 6 | (text[offset + 1] & 0x3F);
        }
        if (leadByte < (byte) 0xF0) {
            return (leadByte & 0x0F) << 12 | (text[offset + 1] & 0x3F) << 6 | (text[offset + 2] & 0x3F);
        }
        return (leadByte & 0x07) << 18
                | (text[offset + 1] & 0x3F) << 12
                | (text[offset + 2] & 0x3F) << 6
                | (text[offset + 3] & 0x3F);
    }

    /** The start offset of the code point that precedes {@code end}. */
    static int previousCodePointStart(byte[] text, int end) {
        int offset = end - 1;
        while (isContinuation(text[offset])) {
            offset--;
        }
        return offset;
    }

    /** The first byte of a code point, unsigned. */
    static int leadByte(int codePoint) {
        return codePoint < 0x80
                ? codePoint
                : codePoint < 0x800
                        ? 0xC0 | codePoint >> 6
                        : codePoint < 0x10000 ? 0xE0 | codePoint >> 12 : 0xF0 | codePoint >> 18;
    }

    /**
     * Decodes possibly invalid UTF-8. Each maximal incomplete sequence and each other invalid byte becomes U+FFFD.
     * Unlike Java's decoder, it produces three U+FFFD for an encoded surrogate.
     */
    static String decodeLossy(byte[] bytes, int length) {
        StringBuilder text = new StringBuilder(length);
        for (int offset = 0; offset < length; ) {
            int fullLength = length(bytes[offset]);
            int validLength = validLength(bytes, offset, Math.min(length, offset + fullLength));
            if (validLength == fullLength) {
                text.appendCodePoint(codePoint(bytes, offset));
            } else {
                text.append('\uFFFD');
            }
            offset += Math.max(1, validLength);
        }
        return text.toString();
    }

    /** The length of the valid, possibly incomplete sequence at {@code offset}, or 0 for an invalid lead byte. */
    private static int validLength(byte[] bytes, int offset, int to) {
        int leadByte = bytes[offset] & 0xFF;
        if (leadByte < 0x80) {
            return 1;
        }
        if (leadByte < 0xC2 || leadByte > 0xF4) {
            return 0;
        }
        int lowest = leadByte == 0xE0 ? 0xA0 : leadByte == 0xF0 ? 0x90 : 0x80;
        int highest = leadByte == 0xED ? 0x9F : leadByte == 0xF4 ? 0x8F : 0xBF;
        int end = offset + 1;
        while (end < to && (bytes[end] & 0xFF) >= lowest && (bytes[end] & 0xFF) <= highest) {
            lowest = 0x80;
            highest = 0xBF;
            end++;
        }
        return end - offset;
    }

    /** Writes a code point and returns the offset after it. */
    public static int put(int codePoint, byte[] into, int offset) {
        if (codePoint < 0x80) {
            into[offset] = (byte) codePoint;
            return offset + 1;
        }
        if (codePoint < 0x800) {
            into[offset] = (byte) (0xC0 | codePoint >> 6);
            into[offset + 1] = (byte) (0x80 | (codePoint & 0x3F));
            return offset + 2;
        }
        if (codePoint < 0x10000) {
            into[offset] = (byte) (0xE0 | codePoint >> 12);
            into[offset + 1] = (byte) (0x80 | (codePoint >> 6 & 0x3F));
            into[offset + 2] = (byte) (0x80 | (codePoint & 0x3F));
            return offset + 3;
        }
        into[offset] = (byte) (0xF0 | codePoint >> 18);
        into[offset + 1] = (byte) (0x80 | (codePoint >> 12 & 0x3F));
        into[offset + 2] = (byte) (0x80 | (codePoint >> 6 & 0x3F));
        into[offset + 3] = (byte) (0x80 | (codePoint & 0x3F));
        return offset + 4;
    }
}
