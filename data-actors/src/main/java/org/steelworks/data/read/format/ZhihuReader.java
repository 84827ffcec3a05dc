package org.steelworks.data.read.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.RecordParser;
import org.steelworks.text.PythonInteger;

/**
 * Reads Zhihu questions and answers, filtered by votes. The vote count is {@code upvotes} in the JSON of
 * {@code METADATA}, and must be an integer after "赞同 " is removed. "赞同 1.2 万" is not an integer, so the most popular
 * answers are dropped, as in Steel-LLM.
 */
public final class ZhihuReader implements RawReader {
    public static final String TOO_FEW_VOTES = "fewer than 100 votes";

    /** All four columns are required, although SOURCE is unused. */
    static final List<String> COLUMNS = List.of("INSTRUCTION", "RESPONSE", "SOURCE", "METADATA");

    private static final String VOTE_PREFIX = "赞同 ";
    private static final int MIN_VOTES = 100;
    private static final ObjectReader JSON = RecordParser.json();

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        for (String column : COLUMNS) {
            Fields.required(record, column);
        }
        if (!hasEnoughVotes(metadata(record))) {
            return new RawRecord.Skipped(TOO_FEW_VOTES);
        }
        String question = SourceText.clean(Fields.text(record, "INSTRUCTION"));
        String answer = SourceText.clean(Fields.text(record, "RESPONSE"));
        return SourceText.keepIfLongEnough(ChatText.single(question, answer));
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "INSTRUCTION", "RESPONSE");
    }

    private static JsonNode metadata(JsonNode record) throws MalformedRecord {
        JsonNode text = record.get("METADATA");
        if (!text.isTextual()) {
            throw new MalformedRecord("key \"METADATA\" is " + Fields.kind(text) + ", expected a string");
        }
        try {
            return JSON.readTree(text.textValue());
        } catch (JsonProcessingException e) {
            throw new MalformedRecord("key \"METADATA\" is not JSON: " + e.getOriginalMessage());
        }
    }

    private static boolean hasEnoughVotes(JsonNode metadata) {
        JsonNode votes = metadata.path("upvotes");
        return votes.isTextual() && PythonInteger.isAtLeast(votes.textValue().replace(VOTE_PREFIX, ""), MIN_VOTES);
    }
}
