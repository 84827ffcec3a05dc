package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Converts GSM8K to questions with worked answers, or to prompts whose ground truth is the number after {@code ####}.
 *
 * @param prompts whether to produce prompts
 */
record GsmReader(boolean prompts) implements RawReader {
    /** Requests an answer in a parseable format. */
    static final String INSTRUCTION = "Let's think step by step and output the final answer after \"####\".";

    private static final Pattern NUMBER = Pattern.compile("#### (-?[0-9.,]+)");

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String question = Conversation.requiredText(record, "question");
        String answer = Conversation.requiredText(record, "answer");
        Matcher number = NUMBER.matcher(answer);
        if (!number.find()) {
            throw new MalformedRecord("key \"answer\" has no number behind \"#### \"");
        }
        return prompts
                ? ExampleLine.prompt(
                        "openai/gsm8k",
                        question + " " + INSTRUCTION,
                        number.group(1).replace(",", ""),
                        List.of())
                : ExampleLine.instruction(INSTRUCTION + question, answer);
    }
}
