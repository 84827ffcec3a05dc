package org.steelworks.text.bpe;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;

/**
 * The code point properties that pre-tokenization and normalization use. They match Hugging Face tokenizers: Unicode 16
 * for regex classes and Unicode 9 for composition. The table is a resource, because the JDK's Unicode version varies by
 * release.
 */
final class CharacterClasses {
    /** Not a letter, number or whitespace. */
    static final int OTHER = 0;
    /** {@code \p{L}}. */
    static final int LETTER = 1;
    /** {@code \p{N}}. */
    static final int NUMBER = 2;
    /** {@code \s}. */
    static final int SPACE = 3;

    static final String RESOURCE = "/bpe/character-classes.txt";

    private static final int CLASS_MASK = 3;
    private static final int COMPOSES = 4;
    private static final int CODE_POINTS = Character.MAX_CODE_POINT + 1;
    private static final int BLOCK_BITS = 7;
    private static final int BLOCK = 1 << BLOCK_BITS;

    /** The offset in {@link #BLOCKS} of each block of code points. Identical blocks are stored once. */
    private static final char[] BLOCK_OFFSETS = new char[CODE_POINTS >> BLOCK_BITS];

    private static final byte[] BLOCKS;

    /** For each UTF-8 lead byte, the class shared by all code points that start with it, or {@link #MIXED}. */
    private static final byte[] BY_FIRST_BYTE = new byte[256];

    private static final byte MIXED = -1;

    /** The UTF-8 lead bytes of the code points that NFC may change. */
    private static final boolean[] COMPOSING_BYTES = new boolean[256];

    static {
        byte[] all = read();
        byte[] blocks = new byte[CODE_POINTS];
        Map<ByteBuffer, Integer> offsetsByContent = new HashMap<>();
        for (int block = 0; block < BLOCK_OFFSETS.length; block++) {
            ByteBuffer content = ByteBuffer.wrap(all, block << BLOCK_BITS, BLOCK);
            Integer offset = offsetsByContent.get(content);
            if (offset == null) {
                offset = offsetsByContent.size() << BLOCK_BITS;
                content.duplicate().get(blocks, offset, BLOCK);
                offsetsByContent.put(content, offset);
            }
            BLOCK_OFFSETS[block] = (char) (int) offset;
        }
        BLOCKS = Arrays.copyOf(blocks, offsetsByContent.size() << BLOCK_BITS);
        Arrays.fill(BY_FIRST_BYTE, MIXED);
        for (int codePoint = 0; codePoint < 0x80; codePoint++) {
            BY_FIRST_BYTE[codePoint] = (byte) of(codePoint);
        }
        for (int first = 0xE1; first <= 0xEF; first++) {
            BY_FIRST_BYTE[first] = common((first & 0xF) << 12);
        }
    }

    private CharacterClasses() {}

    /** The class shared by the 4096 code points that start at {@code from}, or {@link #MIXED}. */
    private static byte common(int from) {
        byte common = (byte) of(from);
        for (int codePoint = from; codePoint < from + 0x1000; codePoint++) {
            if (of(codePoint) != common) {
                return MIXED;
            }
        }
        return common;
    }

    /** The class of a code point. */
    static int of(int codePoint) {
        return entry(codePoint) & CLASS_MASK;
    }

    /** The class of the code point that begins at {@code at} in valid UTF-8. */
    static int at(byte[] text, int at) {
        byte common = BY_FIRST_BYTE[text[at] & 0xFF];
        return common >= 0 ? common : of(Utf8.codePoint(text, at));
    }

    /** Whether a text with this code point may differ from its canonical composition. */
    static boolean mayChangeUnderNfc(int codePoint) {
        return (entry(codePoint) & COMPOSES) != 0;
    }

    /** Whether {@link #mayChangeUnderNfc} holds for any code point whose UTF-8 begins with this byte. */
    static boolean mayCompose(byte first) {
        return COMPOSING_BYTES[first & 0xFF];
    }

    private static byte entry(int codePoint) {
        return BLOCKS[BLOCK_OFFSETS[codePoint >> BLOCK_BITS] + (codePoint & BLOCK - 1)];
    }

    /**
     * Loads the resource. Each line has a class and the first and last code point of a range, such as {@code L 41 5A}.
     */
    private static byte[] read() {
        byte[] all = new byte[CODE_POINTS];
        try (InputStream in = CharacterClasses.class.getResourceAsStream(RESOURCE)) {
            if (in == null) {
                throw new IllegalStateException("resource " + RESOURCE + " is not on the class path: build again");
            }
            BufferedReader lines = new BufferedReader(new InputStreamReader(in, StandardCharsets.US_ASCII));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                if (!line.startsWith("#")) {
                    mark(all, line);
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("resource " + RESOURCE + " cannot be read", e);
        }
        return all;
    }

    private static void mark(byte[] all, String line) {
        int space = line.indexOf(' ', 2);
        int bits =
                switch (line.charAt(0)) {
                    case 'L' -> LETTER;
                    case 'N' -> NUMBER;
                    case 'S' -> SPACE;
                    case 'C' -> COMPOSES;
                    default ->
                        throw new IllegalStateException("resource " + RESOURCE + " has the unknown line " + line);
                };
        int last = Integer.parseInt(line, space + 1, line.length(), 16);
        for (int codePoint = Integer.parseInt(line, 2, space, 16); codePoint <= last; codePoint++) {
            all[codePoint] |= (byte) bits;
            if (bits == COMPOSES) {
                COMPOSING_BYTES[Utf8.leadByte(codePoint)] = true;
            }
        }
    }
}
