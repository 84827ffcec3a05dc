package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Reads a Firefly task's input and target as chat text. The {@code kind} field is required but unused. */
final class FireflyReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        Fields.text(record, "kind");
        String input = SourceText.clean(Fields.text(record, "input"));
        String target = SourceText.clean(Fields.text(record, "target"));
        return SourceText.keepIfLongEnough(ChatText.single(input, target));
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "input", "target");
    }
}
