package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;

/**
 * Converts OpenBookQA, ARC and LogiQA to examples whose answer is the correct letter and its text.
 *
 * @param parser parses a record
 */
record ChoiceReader(QuestionParser parser, ReadingRules rules) implements RawReader {
    private static final String INSTRUCTION =
            "The following is a multiple-choice question. Please choose the most suitable one"
                    + " among A, B, C and D as the answer to this question.\n\n";

    /** Parses a question in one dataset's layout. */
    interface QuestionParser {
        ChoiceQuestion parse(JsonNode record) throws MalformedRecord;
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        ChoiceQuestion parsed = parser.parse(record);
        if (rules == ReadingRules.COMPAT && failsInSteelLlm(record, parsed)) {
            return new RawRecord.NoText();
        }
        if (rules == ReadingRules.CORRECTED && !parsed.isAnswerable()) {
            return new RawRecord.Skipped("the answer is behind option D");
        }
        return ExampleLine.instruction(
                INSTRUCTION + parsed.question() + "\n" + parsed.formattedOptions(),
                parsed.letter() + ". " + parsed.options().get(parsed.answer()));
    }

    /** Steel-LLM fails on numeric answer keys and on fewer than four options, and then repeats the previous example. */
    private static boolean failsInSteelLlm(JsonNode record, ChoiceQuestion parsed) {
        String key = record.path("answerKey").asText("A");
        return parsed.options().size() < ChoiceQuestion.OPTION_COUNT || !Character.isLetter(key.charAt(0));
    }
}
