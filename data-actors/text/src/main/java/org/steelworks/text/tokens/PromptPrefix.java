package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Determines the token ids that transformers prepends with {@code add_special_tokens=True}, such as the BOS token of
 * Llama and Mistral.
 */
final class PromptPrefix {
    private static final String CONFIG = "tokenizer_config.json";

    private PromptPrefix() {}

    /**
     * Returns the prefix IDs.
     *
     * @throws InvalidTokenizer if the configuration requires a BOS token that is not in the vocabulary
     */
    static int[] of(TokenizerFolder folder, TokenizerDefinition definition) throws IOException {
        JsonNode config = folder.config();
        // In transformers 4, add_bos_token of the Llama classes replaces the post-processor of tokenizer.json.
        // Version 5 saves the choice in the post-processor alone. The generic class ignores the key.
        if (config.path("tokenizer_class").asText().matches("(Code)?LlamaTokenizer(Fast)?")
                && config.hasNonNull("add_bos_token")) {
            return config.path("add_bos_token").asBoolean() ? new int[] {bos(folder, config, definition)} : new int[0];
        }
        return fromPostProcessor(definition.frame().path("post_processor")).stream()
                .mapToInt(Integer::intValue)
                .toArray();
    }

    private static int bos(TokenizerFolder folder, JsonNode config, TokenizerDefinition definition) throws IOException {
        String text = TokenizerFolder.tokenText(config.path("bos_token"));
        if (text.isEmpty()) {
            text = TokenizerFolder.tokenText(folder.specialTokensMap().path("bos_token"));
        }
        if (text.isEmpty()) {
            text = "<s>";
        }
        for (JsonNode token : definition.frame().path("added_tokens")) {
            if (token.path("content").asText().equals(text)) {
                return token.path("id").asInt();
            }
        }
        int id = definition.vocabulary().id(text);
        if (id < 0) {
            throw folder.invalid(
                    CONFIG,
                    "bos_token is '" + text
                            + "', which the vocabulary does not hold; fix it, or set add_bos_token to false");
        }
        return id;
    }

    private static List<Integer> fromPostProcessor(JsonNode processor) {
        List<Integer> ids = new ArrayList<>();
        for (JsonNode inner : processor.path("processors")) {
            ids.addAll(0, fromPostProcessor(inner));
        }
        for (JsonNode piece : processor.path("single")) {
            if (!piece.has("SpecialToken")) {
                break;
            }
            String name = piece.path("SpecialToken").path("id").asText();
            processor.path("special_tokens").path(name).path("ids").forEach(id -> ids.add(id.asInt()));
        }
        return ids;
    }
}
