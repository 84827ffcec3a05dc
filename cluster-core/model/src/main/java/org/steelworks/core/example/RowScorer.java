package org.steelworks.core.example;

/** Scores the target tokens of rows with a frozen model. */
@FunctionalInterface
public interface RowScorer {
    /**
     * Returns the total log-probability of each row's target tokens.
     *
     * @param rows concatenated rows of marked tokens, alternating between chosen and rejected answers
     */
    double[] score(int[] rows, int count);
}
