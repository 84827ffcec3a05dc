package org.steelworks.core.example;

/** Says how likely a fixed model finds what is learnt of rows. */
@FunctionalInterface
public interface RowScorer {
    /**
     * The sums of the log-probabilities of the learnt tokens, one for each row.
     *
     * @param rows of marked tokens, one after another: the chosen and the rejected answer of each pair
     */
    double[] score(int[] rows, int count);
}
