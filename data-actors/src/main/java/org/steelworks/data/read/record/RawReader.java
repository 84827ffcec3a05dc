package org.steelworks.data.read.record;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;

/** The rule that makes a text of one record of a raw format. Implementations are immutable and safe for any thread. */
public interface RawReader {
    /**
     * Text, or why there is none.
     *
     * @param record a JSON object
     * @throws MalformedRecord when the record does not have the format
     */
    RawRecord read(JsonNode record) throws MalformedRecord;

    /** What else a record says that became a text: the names of fields that the rule leaves out, each as often as it is. */
    default List<String> leftOut(JsonNode record) {
        return List.of();
    }
}
