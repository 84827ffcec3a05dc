package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.text.PythonText;

/** Converts LIMO, replacing each solution's final answer section with an answer in GSM8K's format. */
final class LimoReader implements RawReader {
    private static final String ANNOUNCED = "**Final Answer**";

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String question = Conversation.said(record, "question") + " " + GsmReader.ASKED;
        String solution = Conversation.said(record, "solution");
        int end = solution.indexOf(ANNOUNCED);
        if (end < 0) {
            return new RawRecord.Skipped("a solution without " + ANNOUNCED);
        }
        return ExampleLine.instruction(
                question,
                PythonText.strip(solution.substring(0, end)) + "So, the final answer is:\n#### " + answer(record));
    }

    private static String answer(JsonNode record) throws MalformedRecord {
        JsonNode answer = Fields.required(record, "answer");
        return answer.isNumber() ? answer.asText() : Conversation.said(record, "answer");
    }
}
