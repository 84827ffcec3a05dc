package org.steelworks.text.bpe;

import java.util.Arrays;

/**
 * The byte-to-character mapping of byte-level BPE vocabularies. A printable byte maps to itself, and the others map to
 * consecutive characters from U+0100.
 */
public final class ByteAlphabet {
    private static final int FIRST_SUBSTITUTE = 256;
    private static final char[] CHARACTERS = new char[256];
    private static final short[] BYTES = new short[2 * FIRST_SUBSTITUTE];

    static {
        Arrays.fill(BYTES, (short) -1);
        int nextSubstitute = FIRST_SUBSTITUTE;
        for (int value = 0; value < CHARACTERS.length; value++) {
            boolean printable = (value >= '!' && value <= '~') || (value >= 0xA1 && value != 0xAD);
            CHARACTERS[value] = (char) (printable ? value : nextSubstitute++);
            BYTES[CHARACTERS[value]] = (short) value;
        }
    }

    private ByteAlphabet() {}

    /** Whether the byte can occur in valid UTF-8. Vocabularies trained only on text omit the other bytes. */
    static boolean isInText(int value) {
        return value != 0xC0 && value != 0xC1 && value < 0xF5;
    }

    /** The character that represents a byte. */
    public static char character(byte value) {
        return CHARACTERS[value & 0xFF];
    }

    /** The byte that a character represents, or -1. */
    public static int value(int codePoint) {
        return codePoint < BYTES.length ? BYTES[codePoint] : -1;
    }
}
