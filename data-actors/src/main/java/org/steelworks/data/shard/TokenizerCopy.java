package org.steelworks.data.shard;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.core.hub.NativeVocabularies;
import org.steelworks.core.io.Disk;
import org.steelworks.text.tokens.Tokenizer;
import org.steelworks.text.tokens.TokenizerFolder;

/** Copies a tokenizer's files for a folder of shards. */
public final class TokenizerCopy {
    private static final String CONFIG = "tokenizer_config.json";
    private static final String SPECIAL_TOKENS = "special_tokens_map.json";
    private static final List<String> FILES = List.of(
            "tokenizer.json",
            CONFIG,
            SPECIAL_TOKENS,
            "added_tokens.json",
            "vocab.json",
            "merges.txt",
            "chat_template.jinja",
            "LICENSE");

    private TokenizerCopy() {}

    /** Copies the files into an existing folder, and syncs them. */
    static void write(Path tokenizer, Path folder) throws IOException {
        for (String name : Stream.concat(FILES.stream(), NativeVocabularies.in(tokenizer).stream())
                .toList()) {
            if (Files.isRegularFile(tokenizer.resolve(name))) {
                Files.copy(tokenizer.resolve(name), folder.resolve(name));
                Disk.sync(folder.resolve(name));
            }
        }
        Disk.sync(folder);
    }

    /**
     * Writes a copy with another {@code eos_token}, so that runs and exports agree with the shards.
     *
     * @param token a special token's text or id
     */
    public static void writeWithEnd(Path tokenizer, String token, Path folder) throws IOException {
        String text = specialText(tokenizer, token);
        write(tokenizer, folder);
        for (String name : List.of(CONFIG, SPECIAL_TOKENS)) {
            Path file = folder.resolve(name);
            if (Files.exists(file) || name.equals(CONFIG)) {
                ObjectNode settings = Files.exists(file)
                        ? (ObjectNode) TokenizerFolder.JSON.readTree(file.toFile())
                        : TokenizerFolder.JSON.createObjectNode();
                // A copy of a file in a cache may be read-only.
                Files.deleteIfExists(file);
                Files.writeString(file, settings.put("eos_token", text).toPrettyString() + "\n");
            }
        }
    }

    private static String specialText(Path folder, String token) throws IOException {
        try (Tokenizer tokenizer = Tokenizer.open(folder)) {
            Map<String, Integer> special = tokenizer.specialTokens().byText();
            if (special.containsKey(token)) {
                return token;
            }
            return special.keySet().stream()
                    .filter(text -> special.get(text).toString().equals(token))
                    .findFirst()
                    .orElseThrow(() -> new IllegalArgumentException("--end-token " + token + " is no special token of "
                            + tokenizer + ": give the text or the id of one that its files mark as special"));
        }
    }
}
