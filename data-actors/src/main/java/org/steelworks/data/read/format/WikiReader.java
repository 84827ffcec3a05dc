package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Reads Wikipedia articles from the {@code completion} field. */
final class WikiReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        return SourceText.keepIfLongEnough(SourceText.clean(Fields.text(record, "completion")));
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "completion");
    }
}
