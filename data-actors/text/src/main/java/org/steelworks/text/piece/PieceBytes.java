package org.steelworks.text.piece;

/** Computes UTF-8 sequence lengths as SentencePiece does. */
final class PieceBytes {
    private PieceBytes() {}

    /** The sequence length that the lead byte indicates, capped at {@code to - at}. The sequence is not validated. */
    static int sequenceLength(byte[] text, int at, int to) {
        int first = text[at] & 0xFF;
        int length = first < 0xC0 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
        return Math.min(length, to - at);
    }
}
