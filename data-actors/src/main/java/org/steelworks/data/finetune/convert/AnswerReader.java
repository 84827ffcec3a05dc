package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Questions with answers, as they are: Ruozhiba and WebInstruct.
 *
 * @param question its key
 * @param answer its key
 */
record AnswerReader(String question, String answer) implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        return ExampleLine.instruction(Conversation.said(record, question), Conversation.said(record, answer));
    }
}
