package org.steelworks.data.clean;

/**
 * An operator that drops duplicate documents and keeps the first in input order. Documents are compared by signature.
 * Signatures are comparable if their deduplicators are equal.
 */
public non-sealed interface Deduplicator extends Operator {
    /**
     * Returns the length of a signature that starts with {@code first}. Only {@link MatchCriterion.Verified} signatures vary
     * in length.
     */
    int signatureLongs(long first);

    /** Computes the signature, which depends only on {@code text}. */
    long[] signature(String text);

    MatchCriterion similarity();
}
