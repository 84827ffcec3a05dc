package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The chat template that a tokenizer's folder brings.
 *
 * @param where file, and in it the key, for messages
 * @param text in Jinja
 * @param tokens texts of special tokens that it may use, by name, such as {@code bos_token}
 */
public record ChatTemplateText(String where, String text, Map<String, String> tokens) {
    private static final String FILE = "chat_template.jinja";
    private static final String CONFIG = "tokenizer_config.json";
    /** Where models that also read images have it. */
    private static final String ALONE = "chat_template.json";

    private static final String KEY = "chat_template";
    private static final List<String> TOKENS =
            List.of("bos_token", "eos_token", "pad_token", "unk_token", "sep_token", "cls_token", "mask_token");

    public ChatTemplateText {
        tokens = Map.copyOf(tokens);
    }

    /** That of a tokenizer's folder, without reading the vocabulary. */
    public static Optional<ChatTemplateText> in(Path folder) throws IOException {
        return of(new TokenizerFolder(folder));
    }

    /** Looks where transformers does, and in its order; of several templates the one named default counts. */
    static Optional<ChatTemplateText> of(TokenizerFolder folder) throws IOException {
        ObjectNode config = folder.config();
        if (folder.has(FILE)) {
            return Optional.of(new ChatTemplateText(folder + "/" + FILE, folder.text(FILE), tokens(folder, config)));
        }
        String file = config.hasNonNull(KEY) || !folder.has(ALONE) ? CONFIG : ALONE;
        JsonNode template = (file.equals(CONFIG) ? config : folder.object(ALONE)).path(KEY);
        for (JsonNode named : template) {
            if (named.path("name").asText().equals("default")) {
                template = named.path("template");
            }
        }
        if (template.isMissingNode() || template.isNull()) {
            return Optional.empty();
        }
        if (!template.isTextual()) {
            throw folder.invalid(file, "key " + KEY + " is neither a string nor a list with a template named default");
        }
        String where = folder + "/" + file + ", key " + KEY;
        return Optional.of(new ChatTemplateText(where, template.textValue(), tokens(folder, config)));
    }

    private static Map<String, String> tokens(TokenizerFolder folder, ObjectNode config) throws IOException {
        ObjectNode others = folder.specialTokensMap();
        Map<String, String> tokens = new HashMap<>();
        for (String name : TOKENS) {
            String token = TokenizerFolder.tokenText(config.path(name));
            if (token.isEmpty()) {
                token = TokenizerFolder.tokenText(others.path(name));
            }
            if (!token.isEmpty()) {
                tokens.put(name, token);
            }
        }
        return tokens;
    }
}
