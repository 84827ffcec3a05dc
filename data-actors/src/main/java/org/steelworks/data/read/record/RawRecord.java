package org.steelworks.data.read.record;

/** The result of parsing one record of a raw file. */
public sealed interface RawRecord {
    /** A document's text. */
    record Text(String text) implements RawRecord {}

    /**
     * A valid record that its data set's filter drops. All records dropped by the same filter have the same
     * {@code reason}.
     */
    record Skipped(String reason) implements RawRecord {}

    /** A record that does not match the format and should be quarantined. */
    record Malformed(String reason) implements RawRecord {}

    /** A document with null text. Only {@link ReadingRules#COMPAT} produces it. */
    record NoText() implements RawRecord {}
}
