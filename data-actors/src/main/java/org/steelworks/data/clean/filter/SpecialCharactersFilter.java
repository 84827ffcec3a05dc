package org.steelworks.data.clean.filter;

import org.steelworks.data.clean.StatisticRange;
import org.steelworks.text.CodePointSet;

/** Filters texts by the fraction of code points that are special characters ({@code special_char_ratio}). */
public final class SpecialCharactersFilter extends RangeFilter {
    public static final String NAME = "special_characters_filter";

    private final CodePointSet special;

    /** Both bounds inclusive. */
    public SpecialCharactersFilter(CodePointSet special, double minRatio, double maxRatio) {
        super(NAME, new StatisticRange("special_char_ratio", "min_ratio", minRatio, "max_ratio", maxRatio));
        this.special = special;
    }

    @Override
    public double measure(String text) {
        int length = text.codePointCount(0, text.length());
        return length == 0 ? 0.0 : (double) special.countIn(text) / length;
    }
}
