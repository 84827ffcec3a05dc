package org.steelworks.data.clean.filter;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.steelworks.data.clean.StatisticRange;
import org.steelworks.data.clean.WordSplitter;
import org.steelworks.text.CodePointSet;

/**
 * Filters texts by the fraction of their words that are in a list, like Data-Juicer's filters for flagged words and
 * stop words. The text's words are lowercased and stripped of special characters, and the list is taken as it is.
 */
public final class ListedWordsFilter extends RangeFilter {
    /** Splits at spaces, line feeds and tabs. */
    public static final WordSplitter AT_WHITESPACE = Words::forEachWord;

    private final Set<String> listed;
    private final Wording wording;

    /**
     * What counts as a word.
     *
     * @param special the characters that are stripped from both ends of a word
     * @param groupSizes for each size, every run of that many words counts as one more word
     * @param joiner the text between the words of such a run
     */
    public record Wording(WordSplitter splitter, CodePointSet special, List<Integer> groupSizes, String joiner) {
        public Wording {
            groupSizes = List.copyOf(groupSizes);
        }
    }

    public ListedWordsFilter(String name, StatisticRange range, Set<String> listed, Wording wording) {
        super(name, range);
        this.listed = listed;
        this.wording = wording;
    }

    @Override
    public double measure(String text) {
        List<String> words = new ArrayList<>();
        TokenizerWords.forEachNormalized(wording.splitter(), wording.special(), text, words::add);
        long total = words.size();
        long found = 0;
        for (String word : words) {
            found += listed.contains(word) ? 1 : 0;
        }
        for (int size : wording.groupSizes()) {
            for (int first = 0; first <= words.size() - size; first++) {
                total++;
                found += listed.contains(String.join(wording.joiner(), words.subList(first, first + size))) ? 1 : 0;
            }
        }
        return total == 0 ? 0.0 : (double) found / total;
    }
}
