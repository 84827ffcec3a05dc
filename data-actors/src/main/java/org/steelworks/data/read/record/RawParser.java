package org.steelworks.data.read.record;

import java.util.function.Consumer;

/** Converts the bytes of one record to a document. Implementations are immutable and thread-safe. */
public interface RawParser {
    /** Parses a record. An unreadable or invalid record yields {@link RawRecord.Malformed}, never an exception. */
    default RawRecord parse(RawLine record) {
        return parse(record, field -> {});
    }

    /**
     * Parses a record and reports its unused fields.
     *
     * @param onOmittedField receives the names of the non-empty fields that the format omits from the text
     */
    RawRecord parse(RawLine record, Consumer<String> onOmittedField);
}
