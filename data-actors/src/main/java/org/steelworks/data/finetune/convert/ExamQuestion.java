package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.data.read.record.Fields;
import org.steelworks.data.read.record.MalformedRecord;

/**
 * A WanJuan exam question.
 *
 * @param text the question followed by its nonempty options from A to D, one per line
 * @param options the texts of those options
 */
record ExamQuestion(String text, List<String> options) {
    static ExamQuestion of(JsonNode record) throws MalformedRecord {
        StringBuilder text = new StringBuilder(Fields.text(record, "q_main")).append('\n');
        List<String> options = new ArrayList<>();
        for (char letter = 'A'; letter <= 'D'; letter++) {
            String option = Fields.text(record, "option_" + Character.toLowerCase(letter));
            if (!option.isEmpty()) {
                text.append(letter).append(". ").append(option).append('\n');
                options.add(option);
            }
        }
        return new ExamQuestion(text.toString(), options);
    }
}
