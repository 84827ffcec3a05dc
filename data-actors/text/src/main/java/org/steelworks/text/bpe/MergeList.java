package org.steelworks.text.bpe;

import org.agrona.collections.IntArrayList;

/** The BPE merges in rank order, highest priority first. */
public final class MergeList {
    private final TextPool texts = new TextPool();
    private final IntArrayList leftBytes = new IntArrayList();
    private boolean allPairs = true;

    /** Appends a pair written as two tokens with a space between. */
    public void add(String pair) {
        int space = pair.indexOf(' ');
        boolean isPair = space >= 0 && space == pair.lastIndexOf(' ') && !pair.startsWith("#version");
        append(pair, isPair ? Utf8.bytes(pair, space) : -1);
    }

    /** Appends a pair. */
    public void add(String left, String right) {
        append(left + ' ' + right, Utf8.bytes(left, left.length()));
    }

    /** Whether each entry is two tokens. */
    public boolean isAllPairs() {
        return allPairs;
    }

    private void append(String pair, int left) {
        texts.add(pair);
        leftBytes.addInt(left);
        allPairs &= left >= 0;
    }

    /** Releases unused capacity. */
    public void trim() {
        texts.trim();
        leftBytes.trimToSize();
    }

    /** The number of merges. */
    public int size() {
        return texts.size();
    }

    /**
     * The merge with this zero-based rank, as two space-separated tokens. A malformed entry is returned as it was
     * added.
     */
    public String text(int rank) {
        return texts.text(rank);
    }

    TextPool texts() {
        return texts;
    }

    /** The UTF-8 length of the left token, or -1 for a malformed entry. */
    int leftBytes(int rank) {
        return leftBytes.getInt(rank);
    }
}
