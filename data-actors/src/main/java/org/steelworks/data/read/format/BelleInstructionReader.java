package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Reads BELLE instructions as plain text: the instruction, a line feed and the output. The {@code input} field is
 * omitted.
 */
final class BelleInstructionReader implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        if (!record.has("instruction")) {
            return new RawRecord.Skipped("no key \"instruction\"");
        }
        String instruction = SourceText.clean(Fields.text(record, "instruction"));
        return SourceText.keepIfLongEnough(instruction + "\n" + SourceText.clean(Fields.text(record, "output")));
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "instruction", "output");
    }
}
