package org.steelworks.text.bpe;

import org.steelworks.text.EightBytes;

/**
 * Cuts a text into segments whose IDs do not depend on the text around them. It cuts only where two adjacent bytes
 * prove that, so it needs one table lookup for each byte and no branch. Most segments of English text are one word. The
 * exact {@link WordSplit} runs only on segments that are not in the cache. One thread builds it, and afterwards any thread may use it.
 */
final class Segmenter {
    /** The number of pairs of adjacent bytes that one call of {@link #cuts} examines. */
    private static final int BLOCK = 56;

    /** The number of pairs in eight bytes. */
    private static final int STEP = 7;

    private static final byte BEFORE = 1;
    private static final byte BETWEEN = 2;

    /** The cuts that each pair of bytes proves, indexed by {@code first + 256 * second}. */
    private final byte[] table = new byte[1 << 16];

    private Segmenter() {}

    /** Cuts at boundaries of words. If the whole text is one word, it cuts where no merge joins two characters. */
    static Segmenter of(WordSplit split, Junctions junctions) {
        Segmenter segmenter = new Segmenter();
        for (int second = 0; second < 256; second++) {
            if (!Utf8.isContinuation((byte) second)) {
                segmenter.fillRow((byte) second, split, junctions);
            }
        }
        return segmenter;
    }

    /** Removes the cuts between the bytes of a text, wherever they occur. */
    void keepWhole(byte[] text) {
        for (int at = 1; at < text.length; at++) {
            table[(text[at - 1] & 0xFF) | ((text[at] & 0xFF) << 8)] = 0;
        }
    }

    private void fillRow(byte second, WordSplit split, Junctions junctions) {
        int row = (second & 0xFF) << 8;
        if (split == WordSplit.NONE) {
            for (int first = 0; first < 0xC0; first++) {
                table[row + first] = junctions.mayJoin((byte) first, second) ? 0 : BETWEEN;
            }
            return;
        }
        for (int first = 0; first < 0x80; first++) {
            boolean before = split.alwaysSplitsBefore((byte) first, second);
            boolean between = second >= 0 && split.alwaysSplitsBetween((byte) first, second);
            table[row + first] = (byte) ((before ? BEFORE : 0) | (between ? BETWEEN : 0));
        }
    }

    /**
     * Adds segments to a batch until it is full or the text ends. The last segment ends with the text.
     *
     * @param from the start of the text, or the result of the previous call
     * @return the offset at which to continue, or {@code to}
     */
    int cut(byte[] text, int from, int to, TextBatch segments) {
        for (int block = from; ; block += BLOCK) {
            long cuts = cuts(text, block, to);
            segments.cutAt(block, segments.end() == block ? cuts & ~1L : cuts);
            if (to - block <= BLOCK) {
                segments.cutAt(to);
                return to;
            }
            if (segments.isFull()) {
                return block + BLOCK;
            }
        }
    }

    /**
     * Finds the cuts that the first {@link #BLOCK} pairs of {@code text[from, to)} prove.
     *
     * @return a mask in which bit i is set if the text can be cut at {@code from + i}. Bit {@link #BLOCK} of one block
     *     and bit 0 of the next may name the same cut
     */
    long cuts(byte[] text, int from, int to) {
        int pairs = Math.min(BLOCK, to - from - 1);
        long cuts = 0;
        int done = 0;
        for (; done + STEP <= pairs; done += STEP) {
            cuts |= (long) cutsWithin(EightBytes.get(text, from + done)) << done;
        }
        for (; done < pairs; done++) {
            cuts |= (long) table[(text[from + done] & 0xFF) | ((text[from + done + 1] & 0xFF) << 8)] << done;
        }
        return cuts;
    }

    private int cutsWithin(long bytes) {
        return table[(char) bytes]
                | (table[(char) (bytes >>> 8)] << 1)
                | (table[(char) (bytes >>> 16)] << 2)
                | (table[(char) (bytes >>> 24)] << 3)
                | (table[(char) (bytes >>> 32)] << 4)
                | (table[(char) (bytes >>> 40)] << 5)
                | (table[(char) (bytes >>> 48)] << 6);
    }
}
