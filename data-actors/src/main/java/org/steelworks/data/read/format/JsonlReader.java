package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.TextField;

/** Reads the text from one field of a record, unchanged. */
final class JsonlReader implements RawReader {
    private final TextField field;

    JsonlReader(TextField field) {
        this.field = field;
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        JsonNode text =
                field.findIn(record).orElseThrow(() -> new MalformedRecord("key \"" + field.name() + "\" is missing"));
        if (text.isNull()) {
            return new RawRecord.Skipped("text is null");
        }
        if (!text.isTextual()) {
            throw new MalformedRecord("key \"" + field.name() + "\" is " + Fields.kind(text) + ", expected a string");
        }
        return new RawRecord.Text(text.textValue());
    }
}
