package org.steelworks.data.read.format;

import java.nio.charset.CharacterCodingException;
import java.util.function.Consumer;
import org.steelworks.data.read.record.DocumentSeparator;
import org.steelworks.data.read.record.RawLine;
import org.steelworks.data.read.record.RawParser;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.StrictUtf8;

/** Decodes a record as plain UTF-8 text and strips surrounding whitespace. Thread-safe. */
final class PlainTextParser implements RawParser {
    @Override
    public RawRecord parse(RawLine record, Consumer<String> onOmittedField) {
        if (!record.problem().isEmpty()) {
            return new RawRecord.Malformed(record.problem());
        }
        if (DocumentSeparator.matches(record.bytes())) {
            return new RawRecord.Skipped("the line separates documents");
        }
        try {
            String text = StrictUtf8.decode(record.bytes());
            String stripped = (text.startsWith("\uFEFF") ? text.substring(1) : text).strip();
            return stripped.isEmpty() ? new RawRecord.Skipped("text is blank") : new RawRecord.Text(stripped);
        } catch (CharacterCodingException e) {
            return new RawRecord.Malformed(RecordParser.NOT_UTF8);
        }
    }
}
