package org.steelworks.data.clean.filter;

import org.steelworks.data.clean.StatisticRange;

/** Keeps texts by their number of code points ({@code text_len}). */
public final class TextLengthFilter extends RangeFilter {
    public static final String NAME = "text_length_filter";

    private final long splitLen;

    /** Both bounds inclusive. */
    public TextLengthFilter(long minLen, long maxLen) {
        this(minLen, maxLen, Long.MAX_VALUE);
    }

    /**
     * Both bounds inclusive.
     *
     * @param splitLen text files are split into shorter documents, even if longer documents are kept
     */
    public TextLengthFilter(long minLen, long maxLen, long splitLen) {
        super(NAME, new StatisticRange("text_len", "min_len", minLen, "max_len", maxLen));
        if (splitLen < Math.max(1, minLen)) {
            throw new IllegalArgumentException(
                    "split_len " + splitLen + " is too small: it must be positive and at least min_len");
        }
        this.splitLen = splitLen;
    }

    @Override
    public double measure(String text) {
        return text.codePointCount(0, text.length());
    }

    @Override
    public int maxDocumentChars() {
        return (int) Math.min(range().max(), (double) splitLen);
    }
}
