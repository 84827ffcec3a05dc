package org.steelworks.data.read.record;

import java.util.function.Consumer;

/** What makes a text of the bytes of one record. Implementations are immutable and safe for any thread. */
public interface RawParser {
    /** What the record became; one with a problem is malformed for that reason. Never throws for what is wrong with it. */
    default RawRecord parse(RawLine record) {
        return parse(record, field -> {});
    }

    /**
     * The same.
     *
     * @param leftOut hears the fields with content that the format's rule leaves out of the text
     */
    RawRecord parse(RawLine record, Consumer<String> leftOut);
}
