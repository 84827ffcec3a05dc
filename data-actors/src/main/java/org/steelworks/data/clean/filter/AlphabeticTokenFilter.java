package org.steelworks.data.clean.filter;

import java.util.function.ToIntFunction;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.text.PythonCharacters;

/** Filters texts by their ratio of letters to tokens ({@code alpha_token_ratio}). */
public final class AlphabeticTokenFilter extends RangeFilter {
    public static final String NAME = "alphanumeric_filter";

    private final ToIntFunction<String> tokenCounter;

    /**
     * Both bounds are inclusive.
     *
     * @param tokenCounter a thread-safe token counter
     */
    public AlphabeticTokenFilter(ToIntFunction<String> tokenCounter, double minRatio, double maxRatio) {
        super(NAME, new StatisticRange("alpha_token_ratio", "min_ratio", minRatio, "max_ratio", maxRatio));
        this.tokenCounter = tokenCounter;
    }

    @Override
    public double measure(String text) {
        int count = tokenCounter.applyAsInt(text);
        return count == 0 ? 0.0 : (double) PythonCharacters.ALPHABETIC.countIn(text) / count;
    }
}
