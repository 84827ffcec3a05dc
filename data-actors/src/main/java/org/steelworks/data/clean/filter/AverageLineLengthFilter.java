package org.steelworks.data.clean.filter;

import org.steelworks.data.clean.StatisticRange;
import org.steelworks.text.PythonText;

/** Filters texts by their average line length in code points, including line terminators ({@code avg_line_length}). */
public final class AverageLineLengthFilter extends RangeFilter {
    public static final String NAME = "average_line_length_filter";

    /** Both bounds inclusive. */
    public AverageLineLengthFilter(long minLen, long maxLen) {
        super(NAME, new StatisticRange("avg_line_length", "min_len", minLen, "max_len", maxLen));
    }

    @Override
    public double measure(String text) {
        int lines = PythonText.lines(text).count();
        return lines == 0 ? 0.0 : (double) text.codePointCount(0, text.length()) / lines;
    }
}
