package org.steelworks.data.finetune.convert;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.MinimalPrettyPrinter;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.List;
import org.steelworks.data.read.record.RawRecord;

/** Formats examples as JSON lines, byte for byte like Python's {@code json.dumps} with {@code ensure_ascii=False}. */
final class ExampleLine {
    /**
     * The placeholder for a prompt's split and index. It cannot occur inside a JSON string, where quotes are escaped.
     */
    private static final String POSITION_PLACEHOLDER = "\"extra_info\": {\"split\": null, \"index\": null";

    private static final ObjectWriter JSON = JsonMapper.builder(JsonFactory.builder()
                    .disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE)
                    .build())
            .build()
            .writer(new PythonSeparatorPrinter());

    private ExampleLine() {}

    /** Formats an instruction example in the Alpaca format. */
    static RawRecord instruction(String instruction, String output) {
        return line(object().put("instruction", instruction).put("input", "").put("output", output));
    }

    /** @param turns list of objects with {@code from} and {@code value} */
    static RawRecord conversation(JsonNode turns) {
        return line(object().set("conversations", turns));
    }

    /** Formats a preference pair. */
    static RawRecord preference(String instruction, String chosen, String rejected) {
        return line(object().put("instruction", instruction)
                .put("input", "")
                .put("chosen", chosen)
                .put("rejected", rejected));
    }

    /**
     * Formats a prompt and its ground truth. {@link #withPosition} fills in the split and index later.
     *
     * @param source selects the reward
     * @param options the options of a multiple-choice question, otherwise empty
     */
    static RawRecord prompt(String source, String content, String groundTruth, List<String> options) {
        ObjectNode row = object().put("data_source", source);
        row.putArray("prompt").addObject().put("role", "user").put("content", content);
        row.put("ability", "math");
        row.putObject("reward_model").put("style", "rule").put("ground_truth", groundTruth);
        ObjectNode extraInfo = row.putObject("extra_info").putNull("split").putNull("index");
        if (!options.isEmpty()) {
            options.forEach(extraInfo.putArray("choice_list")::add);
        }
        return line(row);
    }

    /**
     * Fills in a prompt's split and index. Other lines are unchanged.
     *
     * @param split the split's name, or empty
     */
    static String withPosition(String line, String split, int index) {
        String name = split.isEmpty() ? "null" : "\"" + split + "\"";
        return line.replace(POSITION_PLACEHOLDER, "\"extra_info\": {\"split\": " + name + ", \"index\": " + index);
    }

    private static ObjectNode object() {
        return JsonNodeFactory.instance.objectNode();
    }

    private static RawRecord line(JsonNode example) {
        try {
            return new RawRecord.Text(JSON.writeValueAsString(example));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("a tree of JSON can always be written", e);
        }
    }

    /** Writes a space after each comma and colon. */
    private static final class PythonSeparatorPrinter extends MinimalPrettyPrinter {
        private static final long serialVersionUID = 1L;

        @Override
        public void writeObjectFieldValueSeparator(JsonGenerator generator) throws IOException {
            generator.writeRaw(": ");
        }

        @Override
        public void writeObjectEntrySeparator(JsonGenerator generator) throws IOException {
            generator.writeRaw(", ");
        }

        @Override
        public void writeArrayValueSeparator(JsonGenerator generator) throws IOException {
            generator.writeRaw(", ");
        }
    }
}
