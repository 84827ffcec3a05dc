package org.steelworks.text.bpe;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Maps token IDs to their decoded bytes. Immutable and thread-safe. */
final class TokenTexts {
    private final Vocabulary vocabulary;
    /** The vocabulary index of each ID, or {@link Vocabulary#NONE} for an unused ID. */
    private final int[] numbers;

    TokenTexts(Vocabulary vocabulary) {
        this.vocabulary = vocabulary;
        numbers = new int[vocabulary.largestId() + 1];
        Arrays.fill(numbers, Vocabulary.NONE);
        for (int number = 0; number < vocabulary.size(); number++) {
            numbers[vocabulary.idOf(number)] = number;
        }
    }

    /** Appends the bytes of a token. Unknown IDs are ignored. */
    void append(int id, ByteArrayOutputStream into) {
        int number = id < numbers.length ? numbers[id] : Vocabulary.NONE;
        if (number >= 0) {
            append(vocabulary.text(number), into);
        }
    }

    /**
     * Decodes a token from the {@link ByteAlphabet} and appends its bytes. A token with any other character is appended
     * as UTF-8.
     */
    static void append(String text, ByteArrayOutputStream into) {
        byte[] shown = new byte[text.length()];
        for (int i = 0; i < shown.length; i++) {
            int value = ByteAlphabet.value(text.charAt(i));
            if (value < 0) {
                into.writeBytes(text.getBytes(StandardCharsets.UTF_8));
                return;
            }
            shown[i] = (byte) value;
        }
        into.writeBytes(shown);
    }
}
