package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;
import org.steelworks.data.read.record.RawReader;
import org.steelworks.data.read.record.RawRecord;

/**
 * Converts WanJuan's exam questions to instruction examples.
 *
 * @param reasoning whether to put the explanation, if any, before the answer
 */
record ExamReader(boolean reasoning) implements RawReader {
    /** The minimum length of a usable explanation, in characters. */
    private static final int MIN_EXPLANATION_CHARS = 10;

    /** Chinese for "therefore choose", which starts the sentence that states the answer. */
    private static final String THEREFORE = "故选";

    private static final String OMITTED = "略";

    @Override
    public RawRecord read(JsonNode record) throws MalformedRecord {
        String question = ExamQuestion.of(record).text();
        String answer = Fields.text(record, "std_ans");
        String explanation = Fields.text(record, "answer_detail");
        boolean includeExplanation = reasoning
                && !answer.isEmpty()
                && explanation.codePointCount(0, explanation.length()) >= MIN_EXPLANATION_CHARS;
        String output = includeExplanation ? stripConclusion(explanation) + "答案为" + answer : answer + "。" + explanation;
        if (output.contains(OMITTED)) {
            return new RawRecord.Skipped("the answer says " + OMITTED + ", omitted");
        }
        return ExampleLine.instruction(
                includeExplanation
                        ? "以下是一道" + Fields.text(record, "q_type") + ":\n" + question + "请先给出解释再给出答案。\n"
                        : "以下是一道单选题:\n" + question + "请给出答案。\n",
                output);
    }

    private static String stripConclusion(String explanation) {
        int end = explanation.indexOf(THEREFORE);
        return end < 0 ? explanation : explanation.substring(0, end);
    }
}
