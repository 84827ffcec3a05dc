package org.steelworks.text.bpe;

import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import ai.djl.huggingface.tokenizers.jni.TokenizersLibrary;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Map;
import org.steelworks.text.Goldens;
import org.steelworks.text.tokens.TestTokenizerDefinitions;

/** Runs the normalizer and pre-tokenizer of Hugging Face tokenizers, as a reference. */
final class ReferencePreTokenizer implements AutoCloseable {
    private final HuggingFaceTokenizer library;

    ReferencePreTokenizer(WordSplit split, boolean applyNfc) throws IOException {
        System.setProperty("RUST_FLAVOR", "cpu");
        System.setProperty("ai.djl.offline", "true");
        ObjectNode definition = TestTokenizerDefinitions.tiny(split);
        definition.putArray("added_tokens");
        ((ObjectNode) definition.path("model")).putArray("merges");
        if (!applyNfc) {
            definition.putNull("normalizer");
        }
        try (ByteArrayInputStream json = new ByteArrayInputStream(Goldens.JSON.writeValueAsBytes(definition))) {
            library = HuggingFaceTokenizer.newInstance(
                    json,
                    Map.of("addSpecialTokens", "false", "truncation", "do_not_truncate", "padding", "do_not_pad"));
        }
    }

    /**
     * Splits a text into words.
     *
     * @param normalizedTextConsumer receives the normalized text
     * @return the word index of each byte
     */
    long[] wordIds(String text, java.util.function.Consumer<byte[]> normalizedTextConsumer) {
        long encoding = TokenizersLibrary.LIB.encode(library.getHandle(), text, false);
        try {
            long[] ids = TokenizersLibrary.LIB.getTokenIds(encoding);
            byte[] normalized = new byte[ids.length];
            for (int i = 0; i < ids.length; i++) {
                normalized[i] = (byte) ids[i];
            }
            normalizedTextConsumer.accept(normalized);
            return TokenizersLibrary.LIB.getWordIds(encoding);
        } finally {
            TokenizersLibrary.LIB.deleteEncoding(encoding);
        }
    }

    @Override
    public void close() {
        library.close();
    }
}
