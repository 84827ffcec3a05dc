package org.steelworks.text.piece;

import java.util.BitSet;

/** The piece boundaries of a normalized text, with a flag for unknown pieces. Uses two bits per byte of text. */
final class Segmentation {
    private final BitSet ends = new BitSet();
    private final BitSet unknown = new BitSet();

    /**
     * @param end the exclusive end offset of a piece, at least 1. Pieces may be added in any order, and must together
     *     cover the text
     */
    void add(int end, boolean isUnknown) {
        ends.set(end);
        unknown.set(end, isUnknown);
    }

    /** The end of the piece that begins at {@code start}, or -1 at the end of the text. */
    int end(int start) {
        return ends.nextSetBit(start + 1);
    }

    boolean isUnknown(int end) {
        return unknown.get(end);
    }
}
