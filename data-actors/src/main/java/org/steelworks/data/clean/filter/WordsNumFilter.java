package org.steelworks.data.clean.filter;

import java.util.function.ToIntFunction;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.WordSplitter;

/** Filters texts by their word count ({@code num_words}). */
public final class WordsNumFilter extends RangeFilter {
    public static final String NAME = "words_num_filter";

    private final ToIntFunction<String> wordCounter;

    /** Splits words at white space. Both bounds are inclusive. */
    public WordsNumFilter(long minNum, long maxNum) {
        this(minNum, maxNum, Words::count);
    }

    /** Splits words with the given tokenizer. Both bounds are inclusive. */
    public WordsNumFilter(WordSplitter splitter, long minNum, long maxNum) {
        this(minNum, maxNum, text -> TokenizerWords.count(splitter, text));
    }

    private WordsNumFilter(long minNum, long maxNum, ToIntFunction<String> wordCounter) {
        super(NAME, new StatisticRange("num_words", "min_num", minNum, "max_num", maxNum));
        this.wordCounter = wordCounter;
    }

    @Override
    public double measure(String text) {
        return wordCounter.applyAsInt(text);
    }
}
