package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.text.PythonText;

/** Converts LIMO, replacing each solution's final answer section with an answer in GSM8K's format. */
final class LimoReader implements RawReader {
    private static final String FINAL_ANSWER_MARKER = "**Final Answer**";

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String question = Conversation.requiredText(record, "question") + " " + GsmReader.INSTRUCTION;
        String solution = Conversation.requiredText(record, "solution");
        int end = solution.indexOf(FINAL_ANSWER_MARKER);
        if (end < 0) {
            return new RawRecord.Skipped("a solution without " + FINAL_ANSWER_MARKER);
        }
        return ExampleLine.instruction(
                question,
                PythonText.strip(solution.substring(0, end)) + "So, the final answer is:\n#### " + answer(record));
    }

    private static String answer(JsonNode record) throws MalformedRecord {
        JsonNode answer = Fields.required(record, "answer");
        return answer.isNumber() ? answer.asText() : Conversation.requiredText(record, "answer");
    }
}
