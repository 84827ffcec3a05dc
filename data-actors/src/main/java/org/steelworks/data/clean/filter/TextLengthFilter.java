package org.steelworks.data.clean.filter;

import org.steelworks.data.clean.StatisticRange;

/** Filters texts by their length in code points ({@code text_len}). */
public final class TextLengthFilter extends RangeFilter {
    public static final String NAME = "text_length_filter";

    private final long splitLen;

    /** Both bounds inclusive. */
    public TextLengthFilter(long minLen, long maxLen) {
        this(minLen, maxLen, Long.MAX_VALUE);
    }

    /**
     * Both bounds are inclusive.
     *
     * @param splitLen the maximum length of the documents into which text files are split, even if {@code maxLen} is
     *     larger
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
