package org.steelworks.data.read.record;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** Extracts the text from one JSON record of a raw format. Implementations are immutable and thread-safe. */
public interface RawReader {
    /**
     * Returns the record's text, or the reason for skipping it.
     *
     * @param record a JSON object
     * @throws MalformedRecord if the record does not match the format
     */
    RawRecord read(JsonNode record) throws MalformedRecord;

    /** Returns the names of the fields of an accepted record that are omitted from its text, once per occurrence. */
    default List<String> omittedFields(JsonNode record) {
        return List.of();
    }
}
