package org.steelworks.data.clean.filter;

import java.util.function.Function;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.WordSplitter;
import org.steelworks.text.CodePointSet;

/**
 * Filters texts by the fraction of word n-grams that occur more than once ({@code word_rep_ratio}). The ratio is 0 for
 * a text with fewer than n words.
 */
public final class WordRepetitionFilter extends RangeFilter {
    public static final String NAME = "word_repetition_filter";

    private final Function<String, int[]> toWordIds;
    private final int repLen;

    /**
     * Splits words at white space. Both bounds are inclusive.
     *
     * @param special the characters that are stripped from both ends of a word
     * @param repLen the number of words per n-gram, at least 1
     */
    public WordRepetitionFilter(CodePointSet special, int repLen, double minRatio, double maxRatio) {
        this(repLen, minRatio, maxRatio, text -> Words.wordIds(text, special));
    }

    /** Splits words with the given tokenizer. */
    public WordRepetitionFilter(
            WordSplitter splitter, CodePointSet special, int repLen, double minRatio, double maxRatio) {
        this(repLen, minRatio, maxRatio, text -> TokenizerWords.wordIds(splitter, special, text));
    }

    private WordRepetitionFilter(int repLen, double minRatio, double maxRatio, Function<String, int[]> toWordIds) {
        super(NAME, new StatisticRange("word_rep_ratio", "min_ratio", minRatio, "max_ratio", maxRatio));
        if (repLen < 1) {
            throw new IllegalArgumentException("rep_len " + repLen + " is below 1: an n-gram has at least one word");
        }
        this.toWordIds = toWordIds;
        this.repLen = repLen;
    }

    @Override
    public double measure(String text) {
        int[] wordIds = toWordIds.apply(text);
        return wordIds.length < repLen ? 0.0 : ratio(wordIds);
    }

    private double ratio(int[] wordIds) {
        int[] frequencies = NGrams.frequencies(wordIds, repLen);
        long repeated = 0;
        for (int frequency : frequencies) {
            repeated += frequency > 1 ? frequency : 0;
        }
        return (double) repeated / frequencies.length;
    }
}
