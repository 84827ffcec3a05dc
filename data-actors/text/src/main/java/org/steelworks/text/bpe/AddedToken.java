package org.steelworks.text.bpe;

/**
 * A token that is matched in the text before pre-tokenization, like Hugging Face's {@code AddedToken}.
 *
 * @param content its non-empty text
 * @param singleWord whether it only matches between non-word characters
 * @param leftStrip whether it consumes the preceding whitespace
 * @param rightStrip whether it consumes the following whitespace
 * @param normalized whether its normalized form is matched against the normalized text
 * @param special whether decoding may skip it
 */
public record AddedToken(
        int id,
        String content,
        boolean singleWord,
        boolean leftStrip,
        boolean rightStrip,
        boolean normalized,
        boolean special) {}
