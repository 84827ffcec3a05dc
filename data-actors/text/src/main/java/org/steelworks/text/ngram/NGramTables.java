package org.steelworks.text.ngram;

/**
 * Looks up n-grams from right to left: first a word's unigram, then the bigram with the preceding word, and so on.
 * Implementations are thread-safe, because the state between steps is in the caller's {@link Match}.
 */
interface NGramTables {
    /** The length of the longest n-grams, at least 2. */
    int order();

    /** The index of the word with this {@link WordHash}, or 0 for an unknown word. */
    int word(long hash);

    /** Starts a lookup with the unigram of {@code word}. */
    void unigram(int word, Match match);

    /**
     * Extends the match by one word on the left, to an n-gram below the highest order.
     *
     * @param length the new n-gram's length, from 2 to order - 1
     * @param word the word to prepend
     * @return whether the n-gram exists. If not, {@code match} is no longer valid
     */
    boolean extendMiddleOrder(int length, int word, Match match);

    /** Extends the match to an n-gram of the highest order. Only its probability is set. */
    boolean extendHighestOrder(int word, Match match);

    /** The most recently matched n-gram. */
    final class Match {
        /** The log10 probability, which is never positive. */
        float logProb;
        /** The log10 back-off weight. */
        float backoff;
        /** Whether this n-gram may be the suffix of a longer one. */
        boolean extendsLeft;
        /** The implementation-specific lookup state: a hash key or the start of a trie range. */
        long node;
        /** The exclusive end of the trie range that starts at {@code node}. */
        long nodeEnd;
    }
}
