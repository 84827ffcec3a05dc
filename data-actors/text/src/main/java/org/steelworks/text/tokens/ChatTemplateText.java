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
 * The source of a chat template from a tokenizer folder.
 *
 * @param where the file and key, for messages. Runs store this record as JSON, so its field names must not change.
 * @param text the Jinja source
 * @param tokens the special tokens by variable name, such as {@code bos_token}
 */
public record ChatTemplateText(String where, String text, Map<String, String> tokens) {
    private static final String FILE = "chat_template.jinja";
    private static final String CONFIG = "tokenizer_config.json";
    /** The file in which multimodal models store the template. */
    private static final String JSON_FILE = "chat_template.json";

    private static final String KEY = "chat_template";
    private static final List<String> TOKENS =
            List.of("bos_token", "eos_token", "pad_token", "unk_token", "sep_token", "cls_token", "mask_token");

    public ChatTemplateText {
        tokens = Map.copyOf(tokens);
    }

    /** Reads the template of a tokenizer folder, without loading the vocabulary. */
    public static Optional<ChatTemplateText> in(Path folder) throws IOException {
        return of(new TokenizerFolder(folder));
    }

    /**
     * Searches the same files as transformers, in the same order. If there are several templates, it uses the one named
     * "default".
     */
    static Optional<ChatTemplateText> of(TokenizerFolder folder) throws IOException {
        ObjectNode config = folder.config();
        if (folder.has(FILE)) {
            return Optional.of(new ChatTemplateText(folder + "/" + FILE, folder.text(FILE), tokens(folder, config)));
        }
        String file = config.hasNonNull(KEY) || !folder.has(JSON_FILE) ? CONFIG : JSON_FILE;
        JsonNode template = (file.equals(CONFIG) ? config : folder.readObject(JSON_FILE)).path(KEY);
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
        String location = folder + "/" + file + ", key " + KEY;
        return Optional.of(new ChatTemplateText(location, template.textValue(), tokens(folder, config)));
    }

    private static Map<String, String> tokens(TokenizerFolder folder, ObjectNode config) throws IOException {
        ObjectNode specialTokensMap = folder.specialTokensMap();
        Map<String, String> tokens = new HashMap<>();
        for (String name : TOKENS) {
            String token = TokenizerFolder.tokenText(config.path(name));
            if (token.isEmpty()) {
                token = TokenizerFolder.tokenText(specialTokensMap.path(name));
            }
            if (!token.isEmpty()) {
                tokens.put(name, token);
            }
        }
        return tokens;
    }
}
