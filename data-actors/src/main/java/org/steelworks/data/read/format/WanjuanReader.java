package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Reads WanJuan pages ({@code content}) and exam questions ({@code q_main}) with the same {@link FieldRule} as packing.
 */
final class WanjuanReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        FieldRule.Row row = FieldRule.WANJUAN.of(record);
        if (row instanceof FieldRule.Unusable unusable) {
            throw new MalformedRecord(unusable.reason());
        }
        return new RawRecord.Text(((FieldRule.Text) row).text());
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return record.has("content")
                ? Fields.nonEmptyExcept(record, "content")
                : Fields.nonEmptyExcept(record, FieldRule.EXAM_FIELDS.toArray(String[]::new));
    }
}
