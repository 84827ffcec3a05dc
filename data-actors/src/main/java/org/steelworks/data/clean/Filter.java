package org.steelworks.data.clean;

/** An operator that computes one statistic of a text and keeps or drops the document by it. */
public non-sealed interface Filter extends Operator {
    /** Returns the range that the statistic must lie in for a document to be kept. */
    StatisticRange range();

    /** The statistic of {@code text}. */
    double measure(String text);

    /** The statistic and the decision for {@code text}. */
    default Verdict evaluate(String text) {
        return range().evaluate(measure(text));
    }

    /** The decision for a text that was {@code unmapped} before the recipe's mappers ran. Most filters ignore that. */
    default Verdict evaluate(String text, String unmapped) {
        return evaluate(text);
    }

    /** Whether the report and the trace may ask this filter about a text that an earlier filter has dropped. */
    default boolean measuresDropped() {
        return true;
    }

    /**
     * Like {@link #evaluate}, but updates no counters. Used to collect statistics for a text that another filter has
     * dropped.
     */
    default Verdict evaluateUncounted(String text) {
        return evaluate(text);
    }

    /**
     * Returns this filter's document length limit in characters. Text files are split into documents below this limit.
     */
    default int maxDocumentChars() {
        return Integer.MAX_VALUE;
    }
}
