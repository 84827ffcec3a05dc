package org.steelworks.text.bpe;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;

/**
 * The alphabet of SentencePiece-like BPE. Each character is a symbol. One that the vocabulary lacks becomes byte tokens
 * such as {@code <0xE4>}. A space is read as U+2581, so a text need not be copied to replace its spaces.
 */
final class CharacterSymbols implements Alphabet {
    /** The character that stands for a space in the vocabulary. */
    static final char METASPACE = '\u2581';

    /** The UTF-8 of {@link #METASPACE}, with the first byte in the lowest bits. */
    private static final int PACKED_METASPACE = 0x8196E2;

    private static final String BYTE_TOKEN_START = "<0x";
    private static final int BYTE_TOKEN_LENGTH = 6;

    private final Vocabulary vocabulary;
    private final int[] characterIds;
    private final int[] byteIds = new int[256];

    CharacterSymbols(Vocabulary vocabulary) {
        this.vocabulary = vocabulary;
        characterIds = vocabulary.characterIds();
        HexFormat hex = HexFormat.of().withUpperCase();
        for (int value = 0; value < byteIds.length; value++) {
            int id = value < 0x80 ? characterIds[value == ' ' ? METASPACE : value] : Vocabulary.NONE;
            byteIds[value] = id >= 0 || value == ' '
                    ? id
                    : vocabulary.id(BYTE_TOKEN_START + hex.toHexDigits((byte) value) + ">");
        }
    }

    /** Whether any merge has a byte token on either side. Such a token's spelling is not its text. */
    static boolean mergesByteTokens(MergeList merges) {
        TextPool texts = merges.texts();
        for (int rank = 0; rank < merges.size(); rank++) {
            int space = texts.start(rank) + merges.leftBytes(rank);
            if (isByteToken(texts.bytes(), texts.start(rank), space)
                    || isByteToken(texts.bytes(), space + 1, texts.end(rank))) {
                return true;
            }
        }
        return false;
    }

    private static boolean isByteToken(byte[] token, int from, int to) {
        return to - from == BYTE_TOKEN_LENGTH
                && token[from] == '<'
                && byteValue(new String(token, from, to - from, StandardCharsets.UTF_8)) >= 0;
    }

    /** The byte that a token stands for, or -1. The library also reads a plus sign in place of the first digit. */
    private static int byteValue(String token) {
        boolean isByte = token.length() == BYTE_TOKEN_LENGTH
                && token.startsWith(BYTE_TOKEN_START)
                && token.endsWith(">")
                && (token.charAt(3) == '+' || HexFormat.isHexDigit(token.charAt(3)))
                && HexFormat.isHexDigit(token.charAt(4));
        return isByte ? Integer.parseInt(token, 3, 5, 16) : -1;
    }

    /** Whether the character at {@code from} is {@link #METASPACE}. */
    static boolean beginsWithMetaspace(byte[] text, int from) {
        return Utf8.codePoint(text, from) == METASPACE;
    }

    /** Returns the text with {@link #METASPACE} in place of each space. */
    static byte[] replaceSpaces(byte[] text, int from, int to) {
        int length = to - from;
        for (int at = from; at < to; at++) {
            length = Math.addExact(length, text[at] == ' ' ? 2 : 0);
        }
        byte[] replaced = new byte[length];
        int end = 0;
        for (int at = from; at < to; at++) {
            if (text[at] == ' ') {
                end = Utf8.put(METASPACE, replaced, end);
            } else {
                replaced[end++] = text[at];
            }
        }
        return replaced;
    }

    @Override
    public int byteId(byte value) {
        return byteIds[value & 0xFF];
    }

    @Override
    public int symbolStart(byte[] text, int at) {
        return Utf8.previousCodePointStart(text, at + 1);
    }

    @Override
    public int read(byte[] text, int from, int to, int[] ids, int[] starts) {
        int count = 0;
        for (int at = from; at < to; count++) {
            byte first = text[at];
            int length = Utf8.length(first);
            int id = first >= 0 || Utf8.isContinuation(first) ? Vocabulary.NONE : characterId(text, at, length);
            ids[count] = id >= 0 ? id : byteId(first);
            starts[count] = at;
            at += id >= 0 ? length : 1;
        }
        return count;
    }

    private int characterId(byte[] text, int at, int length) {
        return length < 4 ? characterIds[Utf8.codePoint(text, at)] : vocabulary.id(text, at, at + length);
    }

    @Override
    public void addJunction(byte[] pair, int from, int space, int to, Junctions junctions) {
        int left = Utf8.packed(pair, Utf8.previousCodePointStart(pair, space));
        int right = Utf8.packed(pair, space + 1);
        int plainLeft = left == PACKED_METASPACE ? ' ' : left;
        int plainRight = right == PACKED_METASPACE ? ' ' : right;
        junctions.addCharacters(left, right);
        if (plainLeft != left || plainRight != right) {
            junctions.addCharacters(plainLeft, right);
            junctions.addCharacters(left, plainRight);
            junctions.addCharacters(plainLeft, plainRight);
        }
    }

    @Override
    public String decode(List<String> tokens) {
        StringBuilder text = new StringBuilder();
        ByteArrayOutputStream run = new ByteArrayOutputStream();
        for (String token : tokens) {
            int value = byteValue(token);
            if (value >= 0) {
                run.write(value);
            } else {
                flush(run, text);
                text.append(token.replace(METASPACE, ' '));
            }
        }
        flush(run, text);
        return text.toString();
    }

    /** If a run of byte tokens is not valid UTF-8 as a whole, each of its bytes becomes U+FFFD. */
    private static void flush(ByteArrayOutputStream run, StringBuilder text) {
        if (run.size() > 0) {
            String decoded = run.toString(StandardCharsets.UTF_8);
            boolean isValid = Arrays.equals(decoded.getBytes(StandardCharsets.UTF_8), run.toByteArray());
            text.append(isValid ? decoded : "\uFFFD".repeat(run.size()));
            run.reset();
        }
    }
}
