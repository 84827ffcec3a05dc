package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;

/** Reads source code from {@code content}, unchanged. The only filter skips files with a negative star count. */
public final class StarcoderReader implements RawReader {
    public static final String NEGATIVE_STARS = "fewer than 0 stars";

    static final List<String> COLUMNS =
            List.of("max_stars_repo_path", "max_stars_repo_name", "max_stars_count", "id", "content");

    private final ReadingRules rules;

    StarcoderReader(ReadingRules rules) {
        this.rules = rules;
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        if (rules == ReadingRules.COMPAT) {
            for (String column : COLUMNS) {
                Fields.required(record, column);
            }
        }
        JsonNode content = Fields.required(record, "content");
        // Steel-LLM truncates the count, so values above -1 are not negative. It treats infinity as no stars.
        double stars = record.path("max_stars_count").asDouble();
        if (stars <= -1 && !Double.isInfinite(stars)) {
            return new RawRecord.Skipped(NEGATIVE_STARS);
        }
        if (content.isNull()) {
            return rules == ReadingRules.COMPAT ? new RawRecord.NoText() : new RawRecord.Skipped("content is null");
        }
        return new RawRecord.Text(Fields.text(record, "content"));
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "content");
    }
}
