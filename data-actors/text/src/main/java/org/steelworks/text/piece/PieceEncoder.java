package org.steelworks.text.piece;

/** Segments a normalized text into pieces. Implementations are thread-safe. */
interface PieceEncoder {
    /**
     * Segments the first {@code length} bytes of {@code text}.
     *
     * @return consecutive pieces that cover all those bytes
     */
    Segmentation encode(byte[] text, int length);
}
