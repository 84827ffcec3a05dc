package org.steelworks.text.tokens;

import ai.djl.huggingface.tokenizers.HuggingFaceTokenizer;
import ai.djl.huggingface.tokenizers.jni.TokenizersLibrary;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/**
 * The {@link TokenEngine} that calls the native Hugging Face library through DJL, and supports every tokenizer type. It
 * owns native memory until it is closed.
 */
final class HuggingFaceEngine implements TokenEngine {
    private static final Map<String, String> ENCODE_OPTIONS =
            Map.of("addSpecialTokens", "false", "truncation", "do_not_truncate", "padding", "do_not_pad");

    /** Supplies a complete {@code tokenizer.json}. */
    interface Definition {
        String json() throws IOException;
    }

    private final String name;
    private final HuggingFaceTokenizer library;
    private final Definition literalDefinition;
    private final ReentrantReadWriteLock closeLock = new ReentrantReadWriteLock();
    /** The tokenizer for literal encoding. It is created lazily, because few texts need it. */
    private HuggingFaceTokenizer literalTokenizer;

    private HuggingFaceEngine(String name, HuggingFaceTokenizer library, Definition literalDefinition) {
        this.name = name;
        this.library = library;
        this.literalDefinition = literalDefinition;
    }

    /**
     * Loads a tokenizer into the library.
     *
     * @param definition the normal definition
     * @param literalDefinition the definition that treats added tokens as plain text, loaded on first use
     * @param name the tokenizer's name, for messages
     * @throws InvalidTokenizer if the library rejects the definition
     */
    static HuggingFaceEngine load(Definition definition, Definition literalDefinition, String name) throws IOException {
        return new HuggingFaceEngine(name, open(definition, name), literalDefinition);
    }

    private static HuggingFaceTokenizer open(Definition definition, String name) throws IOException {
        stayOffline();
        try (ByteArrayInputStream in =
                new ByteArrayInputStream(definition.json().getBytes(StandardCharsets.UTF_8))) {
            return HuggingFaceTokenizer.newInstance(in, ENCODE_OPTIONS);
        } catch (RuntimeException e) {
            throw new InvalidTokenizer(
                    "tokenizer " + name + ": the tokenizer library refuses its definition (" + e.getMessage() + ")", e);
        }
    }

    @Override
    public int[] encode(String text) {
        return encode(text, library);
    }

    @Override
    public int[] encodeLiterally(String text) {
        return encode(text, literalTokenizer());
    }

    private synchronized HuggingFaceTokenizer literalTokenizer() {
        if (literalTokenizer == null) {
            closeLock.readLock().lock();
            try {
                // Throws if the engine is closed, so that no new native tokenizer is leaked.
                library.getHandle();
                literalTokenizer = open(literalDefinition, name);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                closeLock.readLock().unlock();
            }
        }
        return literalTokenizer;
    }

    private int[] encode(String text, HuggingFaceTokenizer tokenizer) {
        closeLock.readLock().lock();
        try {
            long encoding = TokenizersLibrary.LIB.encode(tokenizer.getHandle(), text, false);
            try {
                return Arrays.stream(TokenizersLibrary.LIB.getTokenIds(encoding))
                        .mapToInt(Math::toIntExact)
                        .toArray();
            } finally {
                TokenizersLibrary.LIB.deleteEncoding(encoding);
            }
        } finally {
            closeLock.readLock().unlock();
        }
    }

    @Override
    public String decode(int[] ids, boolean skipSpecial) {
        long[] longIds = Arrays.stream(ids).asLongStream().toArray();
        closeLock.readLock().lock();
        try {
            return TokenizersLibrary.LIB.decode(library.getHandle(), longIds, skipSpecial);
        } finally {
            closeLock.readLock().unlock();
        }
    }

    @Override
    public synchronized void close() {
        closeLock.writeLock().lock();
        try {
            library.close();
            if (literalTokenizer != null) {
                literalTokenizer.close();
            }
        } finally {
            closeLock.writeLock().unlock();
        }
    }

    /** Stops DJL from downloading a CUDA build of the library on GPU machines, and from sending telemetry. */
    private static void stayOffline() {
        Map.of("RUST_FLAVOR", "cpu", "OPT_OUT_TRACKING", "true", "ai.djl.offline", "true")
                .forEach(System.getProperties()::putIfAbsent);
    }
}
