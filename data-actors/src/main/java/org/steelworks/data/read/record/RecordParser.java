package org.steelworks.data.read.record;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.json.JsonMapper;
import java.nio.charset.StandardCharsets;
import java.util.function.Consumer;
import org.steelworks.data.document.Reject;

/**
 * Parses a JSON record strictly and extracts its text. It requires valid UTF-8, exactly one JSON value and no lone
 * surrogates in the text. NaN and Infinity are accepted as numbers, as in Steel-LLM. Thread-safe.
 */
public final class RecordParser implements RawParser {
    private static final ObjectReader JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxStringLength(Integer.MAX_VALUE)
                            .maxNumberLength(Integer.MAX_VALUE)
                            .maxNestingDepth(200)
                            .build())
                    .build())
            .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS)
            .enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS)
            .build()
            .reader();

    public static final String NOT_UTF8 = "the record is not UTF-8; convert the file to UTF-8";

    private final RawReader reader;
    private final ReadingRules rules;

    public RecordParser(RawReader reader, ReadingRules rules) {
        this.reader = reader;
        this.rules = rules;
    }

    /** The JSON reader that is configured for records. */
    public static ObjectReader json() {
        return JSON;
    }

    @Override
    public RawRecord parse(RawLine line, Consumer<String> onOmittedField) {
        JsonRow row = JsonRow.of(line, rules);
        if (row.object() == null) {
            return new RawRecord.Malformed(row.problem());
        }
        try {
            return read(row.object(), onOmittedField);
        } catch (MalformedRecord e) {
            return new RawRecord.Malformed(e.getMessage());
        }
    }

    /** The first characters of a record, whatever its encoding. */
    public static String excerpt(RawLine line) {
        int bytes = Math.min(line.bytes().length, 4 * Reject.EXCERPT_CHARS);
        return new String(line.bytes(), 0, bytes, StandardCharsets.UTF_8);
    }

    private RawRecord read(JsonNode record, Consumer<String> onOmittedField) throws MalformedRecord {
        RawRecord read = reader.read(record);
        if (read instanceof RawRecord.Text text) {
            if (hasLoneSurrogate(text.text())) {
                throw new MalformedRecord("the text holds half of a surrogate pair, which UTF-8 cannot express");
            }
            reader.omittedFields(record).forEach(onOmittedField);
        }
        return read;
    }

    private static boolean hasLoneSurrogate(String text) {
        char[] chars = text.toCharArray();
        int i = 0;
        while (i < chars.length) {
            char c = chars[i++];
            if (c < Character.MIN_SURROGATE || c > Character.MAX_SURROGATE) {
                continue;
            }
            if (i == chars.length || !Character.isSurrogatePair(c, chars[i])) {
                return true;
            }
            i++;
        }
        return false;
    }
}
