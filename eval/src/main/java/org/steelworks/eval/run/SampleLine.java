package org.steelworks.eval.run;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.steelworks.core.digest.Sha256;
import org.steelworks.eval.score.SampleMean;
import org.steelworks.eval.task.answer.ChoiceItem;

/** Builds the fields common to all per-sample result records, in the JSONL format of lm-eval's samples files. */
final class SampleLine {
    private SampleLine() {}

    static ObjectNode of(long sample, ObjectNode doc, String target, String promptHash) {
        ObjectNode line = JsonNodeFactory.instance.objectNode();
        line.put("doc_id", sample);
        line.put("doc_hash", Sha256.of(doc.toString()));
        line.put("prompt_hash", promptHash);
        line.put("target_hash", Sha256.of(target));
        line.set("doc", doc);
        line.put("target", target);
        return line;
    }

    /** Builds the {@code doc} field of a multiple-choice question. */
    static ObjectNode doc(ChoiceItem item) {
        ObjectNode doc = JsonNodeFactory.instance.objectNode();
        doc.put("Question", item.question());
        for (int i = 0; i < item.options().size(); i++) {
            doc.put(ChoiceItem.LETTERS.get(i), item.options().get(i));
        }
        return doc.put("Answer", item.letter());
    }

    static SampleMean mean(List<ObjectNode> lines, String metric) {
        return SampleMean.of(
                lines.stream().map(line -> line.path(metric).doubleValue()).toList());
    }

    static ArrayNode ids(int[] tokens) {
        ArrayNode ids = JsonNodeFactory.instance.arrayNode();
        for (int token : tokens) {
            ids.add(token);
        }
        return ids;
    }
}
