package org.steelworks.text.tokens;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import org.steelworks.text.bpe.MergeList;
import org.steelworks.text.bpe.Vocabulary;

/**
 * Reads a {@code tokenizer.json} with a streaming parser. The vocabulary and merges are never materialized as a JSON
 * tree.
 */
final class DefinitionReader {
    private final TokenizerFolder folder;
    private final Vocabulary vocabulary = new Vocabulary();
    private final MergeList merges = new MergeList();

    private DefinitionReader(TokenizerFolder folder) {
        this.folder = folder;
    }

    /**
     * The definition of a folder, with its {@link ListedTokens}.
     *
     * @throws InvalidTokenizer when files are missing or wrong
     */
    static TokenizerDefinition read(TokenizerFolder folder) throws IOException {
        return ListedTokens.merge(folder, stated(folder));
    }

    /**
     * The definition as {@code tokenizer.json} states it, or as it is built from vocabulary and merges.
     *
     * @throws InvalidTokenizer when files are missing or wrong
     */
    static TokenizerDefinition stated(TokenizerFolder folder) throws IOException {
        TokenizerDefinition definition = folder.has(TokenizerFolder.TOKENIZER_JSON)
                ? folder.parse(TokenizerFolder.TOKENIZER_JSON, new DefinitionReader(folder)::definition)
                : BpeDefinition.build(folder);
        if (definition.vocabulary().size() == 0) {
            throw folder.invalid(
                    "tokenizer.json", "model.vocab is missing or empty; it is not a complete tokenizer file");
        }
        return definition;
    }

    /** Reads a {@code vocab.json}, which maps tokens to ids. */
    static Vocabulary vocabulary(TokenizerFolder folder, String file) throws IOException {
        DefinitionReader reader = new DefinitionReader(folder);
        return folder.parse(file, json -> {
            reader.readVocabulary(file, json);
            return reader.vocabulary;
        });
    }

    private TokenizerDefinition definition(JsonParser json) throws IOException {
        ObjectNode skeleton = TokenizerFolder.JSON.createObjectNode();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            JsonToken value = json.nextToken();
            skeleton.set(name, name.equals("model") && value == JsonToken.START_OBJECT ? model(json) : tree(json));
        }
        return new TokenizerDefinition(skeleton, vocabulary, merges);
    }

    private ObjectNode model(JsonParser json) throws IOException {
        ObjectNode model = TokenizerFolder.JSON.createObjectNode();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            JsonToken value = json.nextToken();
            if (name.equals("vocab") && value == JsonToken.START_OBJECT) {
                readVocabulary(TokenizerFolder.TOKENIZER_JSON, json);
                model.putObject(name);
            } else if (name.equals("merges") && value == JsonToken.START_ARRAY) {
                readMerges(json);
                model.putArray(name);
            } else {
                model.set(name, tree(json));
            }
        }
        JsonNode list = model.path("vocab");
        for (int id = 0; id < list.size(); id++) {
            vocabulary.put(list.path(id).path(0).asText(), id);
        }
        return model;
    }

    private static JsonNode tree(JsonParser json) throws IOException {
        return TokenizerFolder.JSON.readTree(json);
    }

    private void readVocabulary(String file, JsonParser json) throws IOException {
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String token = json.currentName();
            if (json.nextToken() != JsonToken.VALUE_NUMBER_INT) {
                throw folder.invalid(file, "the id of token '" + token + "' is not a whole number");
            }
            vocabulary.put(token, json.getIntValue());
        }
        vocabulary.trim();
    }

    private void readMerges(JsonParser json) throws IOException {
        while (json.nextToken() != JsonToken.END_ARRAY) {
            if (json.currentToken() == JsonToken.VALUE_STRING) {
                merges.add(json.getText());
                continue;
            }
            String left = json.isExpectedStartArrayToken() ? json.nextTextValue() : null;
            String right = left == null ? null : json.nextTextValue();
            if (left == null || right == null || json.nextToken() != JsonToken.END_ARRAY) {
                throw folder.invalid(
                        TokenizerFolder.TOKENIZER_JSON, "merge " + (merges.size() + 1) + " is not a pair of tokens");
            }
            merges.add(left, right);
        }
        merges.trim();
    }
}
