package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Reads Baidu Baike encyclopedia entries. The text is "title：summary", followed directly by "title：content" for each
 * section.
 */
final class BaikeReader implements RawReader {
    private static final char COLON = '：';

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String title = SourceText.clean(Fields.text(record, "title"));
        String summary = SourceText.clean(Fields.text(record, "summary"));
        if (title.isEmpty() || summary.isEmpty()) {
            return new RawRecord.Skipped("title or summary is empty");
        }
        StringBuilder text = new StringBuilder(title).append(COLON).append(summary);
        for (JsonNode section : Fields.list(record, "sections")) {
            text.append(SourceText.clean(Fields.text(section, "title")))
                    .append(COLON)
                    .append(SourceText.clean(Fields.text(section, "content")));
        }
        return SourceText.keepIfLongEnough(text.toString());
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "title", "summary", "sections");
    }
}
