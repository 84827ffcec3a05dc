package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Copies question-answer pairs unchanged, for Ruozhiba and WebInstruct.
 *
 * @param questionKey the key of the question
 * @param answerKey the key of the answer
 */
record QuestionAnswerReader(String questionKey, String answerKey) implements RawReader {
    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        return ExampleLine.instruction(
                Conversation.requiredText(record, questionKey), Conversation.requiredText(record, answerKey));
    }
}
