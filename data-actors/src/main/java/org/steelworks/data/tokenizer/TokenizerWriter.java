package org.steelworks.data.tokenizer;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.io.Resources;
import org.steelworks.text.bpe.MergeList;
import org.steelworks.text.bpe.Vocabulary;
import org.steelworks.text.tokens.BpeDefinition;
import org.steelworks.text.tokens.TokenizerDefinition;
import org.steelworks.text.tokens.TokenizerFolder;

/** Writes the files of a newly trained tokenizer, with Qwen's pipeline, special tokens and chat template. */
public final class TokenizerWriter {
    private static final List<String> SPECIAL = List.of("<|endoftext|>", "<|im_start|>", "<|im_end|>");
    private static final String CONFIG = "tokenizer_config.json";

    private TokenizerWriter() {}

    /** How many special tokens follow the learned ones. */
    public static int specialTokenCount() {
        return SPECIAL.size();
    }

    /**
     * Writes a folder that transformers and {@link org.steelworks.text.tokens.Tokenizer} can load.
     *
     * @param tokens the tokens by ID, in the byte-level BPE alphabet
     */
    public static void write(Path folder, List<String> tokens, MergeList merges) throws IOException {
        Vocabulary vocabulary = new Vocabulary();
        for (int id = 0; id < tokens.size(); id++) {
            vocabulary.put(tokens.get(id), id);
        }
        vocabulary.trim();
        ArrayNode added = TokenizerFolder.JSON.createArrayNode();
        for (String special : SPECIAL) {
            ObjectNode token = TokenizerFolder.JSON.createObjectNode().put("content", special);
            added.add(BpeDefinition.addedTokenJson(tokens.size() + added.size(), token.put("special", true)));
        }
        Files.createDirectories(folder);
        ObjectNode baseJson = BpeDefinition.skeleton(true, false, added);
        try (OutputStream out = Files.newOutputStream(folder.resolve(TokenizerFolder.TOKENIZER_JSON))) {
            new TokenizerDefinition(baseJson, vocabulary, merges).write(baseJson, out);
        }
        Files.write(folder.resolve(CONFIG), Resources.bytes(TokenizerWriter.class, "/quickstart/tokenizer/" + CONFIG));
    }
}
