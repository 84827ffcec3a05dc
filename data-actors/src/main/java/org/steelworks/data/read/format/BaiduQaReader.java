package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Reads Baidu QA records as chat text, with the title as the question. Descriptions and categories are omitted. */
final class BaiduQaReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String question = SourceText.clean(Fields.text(record, "title"));
        String answer = SourceText.clean(Fields.text(record, "answer"));
        return SourceText.keepIfLongEnough(ChatText.single(question, answer));
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "title", "answer");
    }
}
