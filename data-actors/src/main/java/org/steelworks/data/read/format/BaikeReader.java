package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Reads Baidu Baike encyclopedia entries. The text is "title：summary", followed directly by "title：content" for each
 * section.
 */
public final class BaikeReader implements RawReader {
    private static final char COLON = '：';
    private static final String INCOMPLETE = "title or summary is empty";

    private final boolean requiresSummary;

    /** @param requiresSummary whether to skip an entry without a title or a summary, as Steel-LLM does */
    BaikeReader(boolean requiresSummary) {
        this.requiresSummary = requiresSummary;
    }

    /** Returns a note for the report if entries were skipped. The map has the skipped records by reason. */
    public static Optional<String> noteOnSkipped(Map<String, Long> skipped) {
        return Optional.ofNullable(skipped.get(INCOMPLETE))
                .map(count -> String.format(
                        Locale.ROOT,
                        "Baike articles that were skipped with all their sections, because they lack a title or a"
                                + " summary: %,d. Steel-LLM does the same. To keep them, give steel prepare or steel"
                                + " convert --format %s.",
                        count,
                        RawFormat.BAIKE_FULL.key()));
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String title = SourceText.clean(Fields.text(record, "title"));
        String summary = SourceText.clean(Fields.text(record, "summary"));
        if (requiresSummary && (title.isEmpty() || summary.isEmpty())) {
            return new RawRecord.Skipped(INCOMPLETE);
        }
        StringBuilder text = new StringBuilder(title.isEmpty() ? "" : title + COLON).append(summary);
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
