package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Converts WanJuan's exam questions to reinforcement learning prompts. */
final class ExamPromptReader implements RawReader {
    private static final String INSTRUCTION = "请一步步思考以下选择题的每个选项，然后再给出最终答案。\n\n 选择题：\n";

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String answer = Fields.text(record, "std_ans");
        if (answer.isEmpty()) {
            return new RawRecord.Skipped("no answer");
        }
        ExamQuestion question = ExamQuestion.of(record);
        return question.options().size() == ChoiceQuestion.OPTION_COUNT
                ? ExampleLine.prompt("chinese_choice", INSTRUCTION + question.text(), answer, question.options())
                : new RawRecord.Skipped("not four options");
    }
}
