package org.steelworks.data.clean.recipe;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import org.steelworks.text.tokens.Tokenizer;

/** Counts tokens with the bundled tokenizer of pythia-6.9b-deduped. Thread-safe. */
final class PythiaTokens {
    private static final String RESOURCE = "/tokenizers/pythia/tokenizer.json.gz";

    private PythiaTokens() {}

    /** Counts the tokens without adding special ones. An unpaired surrogate is treated as a question mark. */
    static int count(String text) {
        return TokenizerHolder.TOKENIZER.encode(replaceUnpairedSurrogates(text)).length;
    }

    private static String replaceUnpairedSurrogates(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (Character.isSurrogate(text.charAt(i))) {
                if (!Character.isSurrogatePair(text.charAt(i), i + 1 < text.length() ? text.charAt(i + 1) : ' ')) {
                    return new String(text.getBytes(StandardCharsets.UTF_8), StandardCharsets.UTF_8);
                }
                i++;
            }
        }
        return text;
    }

    /** Lazily loads the tokenizer, once per process. */
    private static final class TokenizerHolder {
        static final Tokenizer TOKENIZER = load();

        private static Tokenizer load() {
            try (InputStream gzipped = PythiaTokens.class.getResourceAsStream(RESOURCE)) {
                if (gzipped == null) {
                    throw new IllegalStateException("resource " + RESOURCE + " is not on the class path: build again");
                }
                Path folder = Files.createTempDirectory("pythia-tokenizer-");
                Path file = folder.resolve("tokenizer.json");
                try {
                    Files.copy(new GZIPInputStream(gzipped), file);
                    return Tokenizer.open(folder);
                } finally {
                    Files.deleteIfExists(file);
                    Files.deleteIfExists(folder);
                }
            } catch (IOException e) {
                throw new UncheckedIOException("the tokenizer of resource " + RESOURCE + " cannot be read", e);
            }
        }
    }
}
