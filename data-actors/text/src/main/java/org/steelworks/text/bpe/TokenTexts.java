package org.steelworks.text.bpe;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Maps token IDs to their decoded bytes. Immutable and thread-safe. */
final class TokenTexts {
    private final Vocabulary vocabulary;
    /** The vocabulary index of each ID, or {@link Vocabulary#NONE} for an unused ID. */
    private final int[] indexById;

    TokenTexts(Vocabulary vocabulary) {
        this.vocabulary = vocabulary;
        indexById = new int[vocabulary.largestId() + 1];
        Arrays.fill(indexById, Vocabulary.NONE);
        for (int index = 0; index < vocabulary.size(); index++) {
            indexById[vocabulary.idOf(index)] = index;
        }
    }

    /** Appends the bytes of a token. Unknown IDs are ignored. */
    void append(int id, ByteArrayOutputStream into) {
        int index = id < indexById.length ? indexById[id] : Vocabulary.NONE;
        if (index >= 0) {
            append(vocabulary.text(index), into);
        }
    }

    /**
     * Decodes a token from the {@link ByteAlphabet} and appends its bytes. A token with any other character is appended
     * as UTF-8.
     */
    static void append(String text, ByteArrayOutputStream into) {
        byte[] decoded = new byte[text.length()];
        for (int i = 0; i < decoded.length; i++) {
            int value = ByteAlphabet.value(text.charAt(i));
            if (value < 0) {
                into.writeBytes(text.getBytes(StandardCharsets.UTF_8));
                return;
            }
            decoded[i] = (byte) value;
        }
        into.writeBytes(decoded);
    }
}
