package org.steelworks.text.tokens;

/** Encodes and decodes text for one tokenizer. Thread-safe. */
interface TokenEngine extends AutoCloseable {
    /** Encodes a text, which must be valid Unicode. */
    int[] encode(String text);

    /** Encodes valid Unicode text, treating the strings of added tokens as plain text. */
    int[] encodeLiterally(String text);

    /** Decodes non-negative IDs. Invalid UTF-8 becomes U+FFFD. */
    String decode(int[] ids, boolean skipSpecial);

    /** Releases the resources once running calls have finished. Later calls throw {@link IllegalStateException}. */
    @Override
    void close();
}
