package org.steelworks.data.read.format;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;

/**
 * Reads MOSS conversations of {@code human} and {@code assistant} turns. The {@code category} field is required but
 * unused.
 */
final class MossReader implements RawReader {
    private final ChatText chat;

    MossReader(ReadingRules rules) {
        this.chat = new ChatText(rules);
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        Fields.required(record, "category");
        List<String> questions = new ArrayList<>();
        List<String> answers = new ArrayList<>();
        for (JsonNode turn : Fields.list(record, "conversation")) {
            questions.add(SourceText.clean(Fields.text(turn, "human")));
            answers.add(SourceText.clean(Fields.text(turn, "assistant")));
        }
        return SourceText.keepIfLongEnough(chat.conversation(questions, answers));
    }

    @Override
    public List<String> omittedFields(JsonNode record) {
        return Fields.nonEmptyExcept(record, "conversation");
    }
}
