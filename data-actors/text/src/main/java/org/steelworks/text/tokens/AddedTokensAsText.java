package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.text.bpe.Vocabulary;

/**
 * Rewrites a tokenizer definition so that the strings of added tokens are encoded as plain text. All other IDs stay the
 * same.
 */
final class AddedTokensAsText {
    /** A private-use character for placeholders. Real text never has a number between two of them. */
    private static final char PLACEHOLDER_MARK = '\uF8F0';

    private AddedTokensAsText() {}

    /**
     * Rewrites a complete definition in place.
     *
     * @param vocabulary the vocabulary of its model
     */
    static void apply(ObjectNode definition, Vocabulary vocabulary) {
        ArrayNode kept = TokenizerFolder.JSON.createArrayNode();
        for (JsonNode token : definition.path("added_tokens")) {
            // Tokens in the model's vocabulary can be dropped. The others get consecutive IDs, so each needs a
            // placeholder.
            if (vocabulary.id(token.path("content").asText()) < 0) {
                String id = token.path("id").asText();
                kept.add(((ObjectNode) token).deepCopy().put("content", PLACEHOLDER_MARK + id + PLACEHOLDER_MARK));
            }
        }
        definition.set("added_tokens", kept);
    }
}
