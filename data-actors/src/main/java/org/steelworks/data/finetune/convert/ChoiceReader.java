package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;
import org.steelworks.data.read.record.ReadingRules;

/**
 * Converts OpenBookQA, ARC and LogiQA to examples whose answer is the correct letter and its text.
 *
 * @param question parses a record
 */
record ChoiceReader(Source question, ReadingRules rules) implements RawReader {
    private static final String ASKED =
            "The following is a multiple-choice question. Please choose the most suitable one"
                    + " among A, B, C and D as the answer to this question.\n\n";

    /** Parses a question in one dataset's layout. */
    interface Source {
        ChoiceQuestion of(JsonNode record) throws MalformedRecord;
    }

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        ChoiceQuestion asked = question.of(record);
        if (rules == ReadingRules.COMPAT && isLost(record, asked)) {
            return new RawRecord.NoText();
        }
        if (rules == ReadingRules.CORRECTED && !asked.isAnswerable()) {
            return new RawRecord.Skipped("the answer is behind option D");
        }
        return ExampleLine.instruction(
                ASKED + asked.question() + "\n" + asked.lines(),
                asked.letter() + ". " + asked.options().get(asked.answer()));
    }

    /** Steel-LLM fails on numeric answer keys and on fewer than four options, and then repeats the previous example. */
    private static boolean isLost(JsonNode record, ChoiceQuestion asked) {
        String key = record.path("answerKey").asText("A");
        return asked.options().size() < ChoiceQuestion.LETTERS || !Character.isLetter(key.charAt(0));
    }
}
