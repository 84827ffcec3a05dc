package org.steelworks.text.bpe;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;

/** The alphabet of byte-level BPE. Each byte is a symbol, and tokens are spelled in the {@link ByteAlphabet}. */
final class ByteSymbols implements Alphabet {
    private final int[] byteIds = new int[256];

    ByteSymbols(Vocabulary vocabulary) {
        for (int value = 0; value < byteIds.length; value++) {
            byteIds[value] = vocabulary.id(Character.toString(ByteAlphabet.character((byte) value)));
        }
    }

    @Override
    public int byteId(byte value) {
        return byteIds[value & 0xFF];
    }

    @Override
    public int symbolStart(byte[] text, int at) {
        return at;
    }

    @Override
    public int read(byte[] text, int from, int to, int[] ids, int[] starts) {
        for (int at = from; at < to; at++) {
            ids[at - from] = byteId(text[at]);
            starts[at - from] = at;
        }
        return to - from;
    }

    /** A token with a character outside the alphabet never arises from text, so its junction does not matter. */
    @Override
    public void addJunction(byte[] pair, int from, int space, int to, Junctions junctions) {
        byte first = byteAt(pair, space + 1);
        if (Utf8.isContinuation(first)) {
            return;
        }
        int right = 0;
        int rightBytes = 0;
        for (int at = space + 1; at < to && rightBytes < Utf8.length(first); at += Utf8.length(pair[at])) {
            right |= (byteAt(pair, at) & 0xFF) << (8 * rightBytes++);
        }
        int at = Utf8.previousCodePointStart(pair, space);
        byte last = byteAt(pair, at);
        int left = last & 0xFF;
        while (at > from && Utf8.isContinuation((byte) left)) {
            at = Utf8.previousCodePointStart(pair, at);
            left = (left << 8) | (byteAt(pair, at) & 0xFF);
        }
        if (Utf8.isContinuation((byte) left) || rightBytes < Utf8.length(first)) {
            junctions.addBytes(last, first);
        } else {
            junctions.addCharacters(left, right);
        }
    }

    private static byte byteAt(byte[] token, int at) {
        return (byte) ByteAlphabet.value(Utf8.codePoint(token, at));
    }

    @Override
    public String decode(List<String> tokens) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream(4 * tokens.size());
        for (String token : tokens) {
            bytes.writeBytes(bytes(token));
        }
        return Utf8.decodeLossy(bytes.toByteArray(), bytes.size());
    }

    /** A token with a character outside the alphabet stands for its own UTF-8. */
    private static byte[] bytes(String token) {
        byte[] decoded = new byte[token.length()];
        for (int i = 0; i < decoded.length; i++) {
            int value = ByteAlphabet.value(token.charAt(i));
            if (value < 0) {
                return token.getBytes(StandardCharsets.UTF_8);
            }
            decoded[i] = (byte) value;
        }
        return decoded;
    }
}
