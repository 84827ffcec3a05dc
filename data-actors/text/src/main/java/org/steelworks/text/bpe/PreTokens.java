package org.steelworks.text.bpe;

import java.nio.charset.StandardCharsets;

/** Cuts texts into the words inside which pairs of tokens are merged. */
public final class PreTokens {
    private PreTokens() {}

    /** Takes the words of a text, each as a part of its bytes. */
    public interface Words {
        void accept(byte[] text, int from, int to);
    }

    /** Hands over all words of a text in composed form, one after the other. */
    public static void of(String text, WordSplit split, Words words) {
        byte[] utf8 = text.getBytes(StandardCharsets.UTF_8);
        byte[] composed = CanonicalComposition.concerns(utf8, 0, utf8.length)
                ? CanonicalComposition.of(utf8, 0, utf8.length)
                : utf8;
        for (int at = 0; at < composed.length; ) {
            int end = split.end(composed, at, composed.length);
            words.accept(composed, at, end);
            at = end;
        }
    }
}
