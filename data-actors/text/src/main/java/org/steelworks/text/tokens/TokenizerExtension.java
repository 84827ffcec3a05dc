package org.steelworks.text.tokens;

import static org.steelworks.text.tokens.ListedTokens.ADDED_TOKENS;
import static org.steelworks.text.tokens.ListedTokens.ADDITIONAL_SPECIAL;
import static org.steelworks.text.tokens.ListedTokens.DECODER;
import static org.steelworks.text.tokens.ListedTokens.EXTRA_SPECIAL;
import static org.steelworks.text.tokens.ListedTokens.LEGACY_FILE;
import static org.steelworks.text.tokens.TokenizerFolder.JSON;
import static org.steelworks.text.tokens.TokenizerFolder.TOKENIZER_JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.steelworks.text.bpe.Vocabulary;

/**
 * Writes a copy of a tokenizer with further added tokens. They are matched in the text before it
 * is normalized, as llama.cpp does. Blocks on disk I/O. Not thread-safe.
 */
public final class TokenizerExtension {
    public static final String CONFIG = ListedTokens.CONFIG;

    private static final List<String> UNCHANGED_FILES =
            List.of("vocab.json", "merges.txt", "special_tokens_map.json", "chat_template.jinja", "chat_template.json");

    private final Path source;
    private final TokenizerFolder folder;
    private final Vocabulary vocabulary;
    private final ObjectNode config;
    private final ArrayNode added = JSON.createArrayNode();
    private final Set<String> addedTexts = new HashSet<>();
    private int nextId;

    public TokenizerExtension(Path source) throws IOException {
        this.source = source;
        this.folder = new TokenizerFolder(source);
        TokenizerDefinition definition = DefinitionReader.read(folder);
        this.vocabulary = definition.vocabulary();
        this.config = folder.config();
        this.nextId = vocabulary.largestId() + 1;
        definition.frame().path(ADDED_TOKENS).forEach(this::append);
    }

    private void append(JsonNode token) {
        added.add(token);
        addedTexts.add(token.path("content").asText());
        nextId = Math.max(nextId, token.path("id").asInt() + 1);
    }

    /** Whether the vocabulary or an added token has this text, so that it cannot get another id. */
    public boolean has(String text) {
        return vocabulary.id(text) >= 0 || addedTexts.contains(text);
    }

    /** The id that the next token gets. */
    public int nextId() {
        return nextId;
    }

    /** Adds a token that the tokenizer does not {@linkplain #has have}. */
    public void add(String text, boolean special) {
        append(BpeDefinition.addedTokenJson(
                nextId, JSON.createObjectNode().put("content", text).put("special", special)));
        if (special) {
            // all_special_tokens of transformers has only the tokens of this list, which version 5 renamed.
            String key = config.path(EXTRA_SPECIAL).isArray() ? EXTRA_SPECIAL : ADDITIONAL_SPECIAL;
            (config.get(key) instanceof ArrayNode listed ? listed : config.putArray(key)).add(text);
        }
    }

    /** Sets a key in the copy's {@code tokenizer_config.json}. */
    public void configure(String key, JsonNode value) {
        config.set(key, value);
    }

    /** Writes the copy into an empty folder. */
    public void write(Path target) throws IOException {
        for (String name : UNCHANGED_FILES) {
            if (folder.has(name)) {
                Files.copy(source.resolve(name), target.resolve(name));
            }
        }
        if (folder.has(TOKENIZER_JSON)) {
            folder.copyDefinition(added, Files.newBufferedWriter(target.resolve(TOKENIZER_JSON)));
        }
        if (config.path(DECODER).isObject() || !folder.has(TOKENIZER_JSON)) {
            // The list may state other ids than its tokens get.
            ObjectNode decoder = config.putObject(DECODER);
            added.forEach(token -> decoder.set(
                    token.path("id").asText(), token.<ObjectNode>deepCopy().without("id")));
        }
        Files.writeString(target.resolve(CONFIG), config.toPrettyString());
        if (folder.has(LEGACY_FILE)) {
            ObjectNode ids = folder.readObject(LEGACY_FILE);
            for (JsonNode token : added) {
                if (vocabulary.id(token.path("content").asText()) < 0) {
                    ids.set(token.path("content").asText(), token.path("id"));
                }
            }
            Files.writeString(target.resolve(LEGACY_FILE), ids.toPrettyString() + "\n");
        }
    }
}
