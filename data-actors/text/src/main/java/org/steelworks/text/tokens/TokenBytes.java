package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.text.bpe.ByteAlphabet;
import org.steelworks.text.bpe.Vocabulary;

/** The raw bytes of each token, which may be an incomplete UTF-8 character. Immutable and thread-safe. */
final class TokenBytes {
    private static final Pattern SINGLE_BYTE = Pattern.compile("<0x([0-9A-Fa-f]{2})>");
    private static final char ESCAPED_SPACE = '\u2581';

    private final byte[][] bytes;

    TokenBytes(TokenizerDefinition definition) {
        Map<Integer, String> added = new TreeMap<>();
        for (JsonNode token : definition.frame().path("added_tokens")) {
            added.put(token.path("id").asInt(), token.path("content").asText());
        }
        Vocabulary vocabulary = definition.vocabulary();
        int largest = added.keySet().stream().reduce(vocabulary.largestId(), Math::max);
        bytes = new byte[largest + 1][];
        boolean byteLevel = definition.frame().path("decoder").toString().contains("\"ByteLevel\"");
        for (int index = 0; index < vocabulary.size(); index++) {
            String text = vocabulary.text(index);
            bytes[vocabulary.idOf(index)] = byteLevel ? decodeByteLevel(text) : decodePiece(text);
        }
        added.forEach((id, text) -> bytes[id] = text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a copy of the token's bytes, or an empty array for an unknown ID. */
    byte[] of(int id) {
        byte[] found = id < bytes.length ? bytes[id] : null;
        return found == null ? new byte[0] : found.clone();
    }

    private static byte[] decodeByteLevel(String text) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        text.codePoints().forEach(character -> {
            int value = ByteAlphabet.value(character);
            if (value >= 0) {
                out.write(value);
            } else {
                out.writeBytes(Character.toString(character).getBytes(StandardCharsets.UTF_8));
            }
        });
        return out.toByteArray();
    }

    private static byte[] decodePiece(String text) {
        Matcher single = SINGLE_BYTE.matcher(text);
        return single.matches()
                ? new byte[] {(byte) Integer.parseInt(single.group(1), 16)}
                : text.replace(ESCAPED_SPACE, ' ').getBytes(StandardCharsets.UTF_8);
    }
}
