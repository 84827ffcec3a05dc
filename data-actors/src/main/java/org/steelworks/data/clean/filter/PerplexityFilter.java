package org.steelworks.data.clean.filter;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.function.ToDoubleFunction;
import org.steelworks.data.clean.StatisticRange;

/**
 * Filters texts by their perplexity under a language model ({@code perplexity}). Before the comparison, the double's
 * exact value is rounded half-even to one decimal.
 */
public final class PerplexityFilter extends RangeFilter {
    public static final String NAME = "perplexity_filter";

    private final ToDoubleFunction<String> perplexity;

    /**
     * Both bounds are inclusive.
     *
     * @param perplexity a thread-safe function that scores a text
     */
    public PerplexityFilter(ToDoubleFunction<String> perplexity, double minPpl, double maxPpl) {
        super(NAME, new StatisticRange("perplexity", "min_ppl", minPpl, "max_ppl", maxPpl));
        this.perplexity = perplexity;
    }

    @Override
    public double measure(String text) {
        return rounded(perplexity.applyAsDouble(text));
    }

    private static double rounded(double value) {
        return Double.isInfinite(value)
                ? value
                : new BigDecimal(value).setScale(1, RoundingMode.HALF_EVEN).doubleValue();
    }
}
