package org.steelworks.text.bpe;

import java.nio.charset.StandardCharsets;

/** Pre-tokenization: splits a text into the words within which BPE merges apply. */
public final class PreTokens {
    private PreTokens() {}

    /** Receives each word as a range of UTF-8 bytes. */
    public interface Words {
        void accept(byte[] text, int from, int to);
    }

    /** Normalizes a text to NFC, and passes its words to the callback in order. */
    public static void of(String text, WordSplit split, Words words) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        byte[] composed = CanonicalComposition.mayChange(utf8, 0, utf8.length)
                ? CanonicalComposition.of(utf8, 0, utf8.length)
                : utf8;
        for (int at = 0; at < composed.length; ) {
            int end = split.end(composed, at, composed.length);
            words.accept(composed, at, end);
            at = end;
        }
    }
}
