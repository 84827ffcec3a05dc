package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/** Converts OpenBookQA to reinforcement learning prompts. */
final class OpenBookQaPromptReader implements RawReader {
    private static final String INSTRUCTION =
            "Please think step by step about each option of the following multiple-choice"
                    + " question, and then provide the final answer.\n\nMultiple-choice question:\n";

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        ChoiceQuestion question = ChoiceQuestion.parseLabelled(record);
        if (question.options().size() != ChoiceQuestion.OPTION_COUNT) {
            return new RawRecord.Skipped("not four options");
        }
        return ExampleLine.prompt(
                "openbookqa",
                INSTRUCTION + question.question() + "\n" + question.formattedOptions(),
                question.letter(),
                question.options());
    }
}
