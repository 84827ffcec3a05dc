package org.steelworks.text.tokens;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.TreeMap;
import org.steelworks.text.bpe.MergeList;
import org.steelworks.text.bpe.Vocabulary;

/**
 * The content of a {@code tokenizer.json}. The vocabulary and merges are stored separately, which takes a tenth of the
 * memory of a JSON tree.
 *
 * @param frame the rest of the JSON. {@code model.vocab} and {@code model.merges} are empty placeholders if the other
 *     two components hold their content
 * @param vocabulary the model's tokens, for any model type
 * @param merges the model's merges, or empty if it has none
 */
public record TokenizerDefinition(ObjectNode frame, Vocabulary vocabulary, MergeList merges) {
    private static final ObjectWriter NODE_WRITER = TokenizerFolder.JSON.writer();

    /**
     * Reads the definition of a tokenizer's folder.
     *
     * @throws InvalidTokenizer when files are missing or wrong
     */
    public static TokenizerDefinition read(Path folder) throws IOException {
        return DefinitionReader.read(new TokenizerFolder(folder));
    }

    /**
     * Writes the given JSON with the vocabulary and merges filled in. Keys are sorted, and merges are written as
     * strings.
     */
    public void write(ObjectNode root, OutputStream out) throws IOException {
        try (JsonGenerator json = TokenizerFolder.JSON.getFactory().createGenerator(out)) {
            json.writeStartObject();
            for (var field : sorted(root).entrySet()) {
                json.writeFieldName(field.getKey());
                if (field.getKey().equals("model") && field.getValue().isObject()) {
                    writeModel(field.getValue(), json);
                } else {
                    NODE_WRITER.writeValue(json, field.getValue());
                }
            }
            json.writeEndObject();
        }
    }

    private void writeModel(JsonNode model, JsonGenerator json) throws IOException {
        json.writeStartObject();
        for (var field : sorted(model).entrySet()) {
            json.writeFieldName(field.getKey());
            if (field.getKey().equals("vocab") && field.getValue().isObject()) {
                writeVocabulary(json);
            } else if (field.getKey().equals("merges") && field.getValue().isArray()) {
                writeMerges(json);
            } else {
                NODE_WRITER.writeValue(json, field.getValue());
            }
        }
        json.writeEndObject();
    }

    private void writeVocabulary(JsonGenerator json) throws IOException {
        String[] tokens = new String[vocabulary.size()];
        Arrays.setAll(tokens, vocabulary::text);
        Arrays.sort(tokens);
        json.writeStartObject();
        for (String token : tokens) {
            json.writeNumberField(token, vocabulary.id(token));
        }
        json.writeEndObject();
    }

    private void writeMerges(JsonGenerator json) throws IOException {
        json.writeStartArray();
        for (int rank = 0; rank < merges.size(); rank++) {
            json.writeString(merges.text(rank));
        }
        json.writeEndArray();
    }

    private static TreeMap<String, JsonNode> sorted(JsonNode object) {
        TreeMap<String, JsonNode> fields = new TreeMap<>();
        object.properties().forEach(field -> fields.put(field.getKey(), field.getValue()));
        return fields;
    }
}
