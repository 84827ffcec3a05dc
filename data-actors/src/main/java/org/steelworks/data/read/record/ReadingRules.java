package org.steelworks.data.read.record;

/** Selects whether to reproduce Steel-LLM's preprocessing bugs. */
public enum ReadingRules {
    /** Quarantines a bad record and continues. The end of a conversation is preserved. */
    CORRECTED,
    /**
     * Matches Steel-LLM: a bad record or a blank line ends its file. Line feeds and all characters in {@code < | i m _
     * e n d >} are stripped from the end of a conversation.
     */
    COMPAT
}
