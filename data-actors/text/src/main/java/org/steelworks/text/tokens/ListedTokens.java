package org.steelworks.text.tokens;

import static org.steelworks.text.tokens.TokenizerFolder.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.steelworks.text.bpe.Vocabulary;

/**
 * Merges the added tokens that {@code tokenizer_config.json} lists into those of {@code tokenizer.json}, as transformers
 * does. The result is what {@code save_pretrained} writes. A listed id only orders the tokens: a new text gets the next
 * free id, and a known text keeps its id and gets the listed flags.
 */
final class ListedTokens {
    static final String CONFIG = "tokenizer_config.json";
    static final String DECODER = "added_tokens_decoder";
    static final String LEGACY_FILE = "added_tokens.json";
    static final String ADDED_TOKENS = "added_tokens";
    static final String ADDITIONAL_SPECIAL = "additional_special_tokens";
    static final String EXTRA_SPECIAL = "extra_special_tokens";

    private static final List<String> ROLES =
            List.of("bos_token", "eos_token", "unk_token", "sep_token", "pad_token", "cls_token", "mask_token");

    private ListedTokens() {}

    /**
     * Returns the definition with the listed tokens, which is equal to {@code stated} if they change nothing.
     *
     * @throws InvalidTokenizer if the list is malformed
     */
    static TokenizerDefinition merge(TokenizerFolder folder, TokenizerDefinition stated) throws IOException {
        if (!folder.has(TokenizerFolder.TOKENIZER_JSON)) {
            // The definition was built from the list.
            return stated;
        }
        Vocabulary vocabulary = stated.vocabulary();
        ArrayNode added = JSON.createArrayNode();
        Map<String, ObjectNode> byText = new HashMap<>();
        int nextId = vocabulary.size();
        for (JsonNode token : stated.frame().path(ADDED_TOKENS)) {
            JsonNode copy = token.deepCopy();
            added.add(copy);
            if (copy instanceof ObjectNode object) {
                byText.put(token.path("content").asText(), object);
            }
            nextId = Math.max(nextId, token.path("id").asInt() + 1);
        }
        ObjectNode config = folder.config();
        Set<String> withRole = texts(ROLES.stream().map(config::path).toList());
        for (JsonNode listed : config.has(DECODER) ? listed(folder, config) : legacy(folder, config, byText)) {
            String text = listed.path("content").asText();
            if (text.isEmpty()) {
                continue;
            }
            ObjectNode token = byText.get(text);
            if (token == null) {
                token = added.addObject().put("id", vocabulary.id(text) >= 0 ? vocabulary.id(text) : nextId++);
                byText.put(text, token);
            }
            boolean special = listed.path("special").asBoolean(false) || withRole.contains(text);
            token.setAll(BpeDefinition.addedTokenJson(token.path("id").asInt(), listed)
                    .put("normalized", listed.path("normalized").asBoolean(!special))
                    .put("special", special));
        }
        if (added.isEmpty()) {
            return stated;
        }
        ObjectNode frame = JSON.createObjectNode();
        frame.setAll(stated.frame());
        frame.set(ADDED_TOKENS, added);
        return new TokenizerDefinition(frame, vocabulary, stated.merges());
    }

    private static Collection<JsonNode> listed(TokenizerFolder folder, ObjectNode config) throws InvalidTokenizer {
        Map<Integer, JsonNode> byId = new TreeMap<>();
        for (Map.Entry<String, JsonNode> token : config.path(DECODER).properties()) {
            if (!token.getKey().matches("[0-9]{1,9}")) {
                throw folder.invalid(CONFIG, DECODER + " has a key that is not a token's id; correct or remove it");
            }
            if (!token.getValue().path("content").isTextual()) {
                throw folder.invalid(
                        CONFIG, "token " + token.getKey() + " of " + DECODER + " has no content; correct or remove it");
            }
            byId.put(Integer.valueOf(token.getKey()), token.getValue());
        }
        return byId.values();
    }

    /** Older folders list their tokens in a file of its own, which does not replace those of {@code tokenizer.json}. */
    private static Collection<JsonNode> legacy(TokenizerFolder folder, ObjectNode config, Map<String, ObjectNode> known)
            throws IOException {
        if (!folder.has(LEGACY_FILE)) {
            return List.of();
        }
        List<JsonNode> named = new ArrayList<>();
        for (ObjectNode settings : List.of(config, folder.specialTokensMap())) {
            ROLES.forEach(role -> named.add(settings.path(role)));
            settings.path(ADDITIONAL_SPECIAL).forEach(named::add);
            settings.path(EXTRA_SPECIAL).forEach(named::add);
        }
        Set<String> special = texts(named);
        Map<Integer, JsonNode> byId = new TreeMap<>();
        for (Map.Entry<String, JsonNode> token : folder.readObject(LEGACY_FILE).properties()) {
            String text = token.getKey();
            if (!known.containsKey(text)) {
                byId.put(
                        token.getValue().asInt(),
                        JSON.createObjectNode().put("content", text).put("special", special.contains(text)));
            }
        }
        known.values().forEach(token -> byId.remove(token.path("id").asInt()));
        return byId.values();
    }

    private static Set<String> texts(List<JsonNode> tokens) {
        Set<String> texts = new HashSet<>();
        tokens.forEach(token -> texts.add(TokenizerFolder.tokenText(token)));
        return texts;
    }
}
