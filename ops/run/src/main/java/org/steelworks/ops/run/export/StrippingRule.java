package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;

/**
 * Handles added tokens that remove the whitespace next to them. GGUF has no key for that. Instead, llama.cpp assumes
 * Phi-3's settings for every model whose name contains "phi3" or "phi-3", and cannot load such a model if it lacks
 * Phi-3's tokens. Pure.
 *
 * @param likePhi3 whether the added tokens have exactly those settings
 */
record StrippingRule(boolean likePhi3) {

    private static final Pattern PHI3 = Pattern.compile("(phi)-?3", Pattern.CASE_INSENSITIVE);
    /** In Phi-3, these are the only added tokens without {@code rstrip}. */
    private static final Set<String> NOT_STRIPPING = Set.of("<unk>", "<s>", "<|endoftext|>");

    /**
     * Reads the added tokens of a {@code tokenizer.json}.
     *
     * @param tolerated whether settings that llama.cpp lacks cause a warning instead of an error
     * @throws FormatException if llama.cpp lacks a setting that is not tolerated
     */
    static StrippingRule of(JsonNode definition, Path folder, boolean tolerated, Consumer<String> warnings) {
        List<String> texts = new ArrayList<>();
        List<String> settings = new ArrayList<>();
        boolean likePhi3 = true;
        for (JsonNode token : definition.path("added_tokens")) {
            String text = token.path("content").asText();
            texts.add(text);
            likePhi3 &= !token.path("lstrip").asBoolean()
                    && token.path("rstrip").asBoolean() != NOT_STRIPPING.contains(text);
            for (String flag : List.of("lstrip", "rstrip")) {
                if (token.path(flag).asBoolean()) {
                    settings.add("the setting " + flag + " of its token " + token.path("content"));
                }
            }
        }
        likePhi3 &= texts.containsAll(NOT_STRIPPING) && texts.contains("</s>");
        if (!likePhi3 && !settings.isEmpty()) {
            if (!tolerated) {
                throw PreTokenizerRule.unsupportedError(folder, "GGUF cannot store " + settings.get(0));
            }
            warnings.accept("GGUF cannot store the settings lstrip and rstrip of added tokens, so llama.cpp keeps the"
                    + " whitespace next to them, such as at the start of a message");
        }
        return new StrippingRule(likePhi3);
    }

    /** Returns the title, changed if llama.cpp would draw the wrong conclusion from it. */
    String modelName(String title, Consumer<String> notes) {
        if (PHI3.matcher(title).find() == likePhi3) {
            return title;
        }
        notes.accept("the model's name in the file " + (likePhi3 ? "ends with (phi3)" : "has phi_3 for phi3")
                + ", because llama.cpp decides by the name whether to remove whitespace after special tokens");
        return likePhi3 ? title + " (phi3)" : PHI3.matcher(title).replaceAll("$1_3");
    }
}
