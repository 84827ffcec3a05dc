package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.text.bpe.Vocabulary;

/** The definition of a tokenizer that takes added tokens in a text for letters, and else gives the same ids. Pure. */
final class AddedTokensAsText {
    /** Of the private use area: no text has a number between two of them. */
    private static final char UNWRITTEN = '\uF8F0';

    private AddedTokensAsText() {}

    /**
     * Changes a whole definition.
     *
     * @param vocabulary of its model
     */
    static void apply(ObjectNode definition, Vocabulary vocabulary) {
        ArrayNode kept = TokenizerFolder.JSON.createArrayNode();
        for (JsonNode token : definition.path("added_tokens")) {
            // the model has its own place for some; others are numbered as they come, so that each must stay
            if (vocabulary.id(token.path("content").asText()) < 0) {
                String id = token.path("id").asText();
                kept.add(((ObjectNode) token).deepCopy().put("content", UNWRITTEN + id + UNWRITTEN));
            }
        }
        definition.set("added_tokens", kept);
    }
}
