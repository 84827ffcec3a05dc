package org.steelworks.text.tokens;

import java.nio.charset.StandardCharsets;
import org.steelworks.text.bpe.IdBuffer;

/** Encodes and decodes text for one tokenizer. Thread-safe. */
interface TokenEngine extends AutoCloseable {
    /** Encodes a text, which must be valid Unicode. */
    int[] encode(String text);

    /** Appends the IDs of {@code utf8[from, to)}, which must be valid UTF-8. */
    default void encode(byte[] utf8, int from, int to, IdBuffer ids) {
        ids.addAll(encode(new String(utf8, from, to - from, StandardCharsets.UTF_8)));
    }

    /** Encodes valid Unicode text, treating the strings of added tokens as plain text. */
    int[] encodeLiterally(String text);

    /** Decodes non-negative IDs. Invalid UTF-8 becomes U+FFFD. */
    String decode(int[] ids, boolean skipSpecial);

    /** Releases the resources once running calls have finished. Later calls throw {@link IllegalStateException}. */
    @Override
    void close();
}
