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
final class LibraryEngine implements TokenEngine {
    private static final Map<String, String> PLAIN =
            Map.of("addSpecialTokens", "false", "truncation", "do_not_truncate", "padding", "do_not_pad");

    /** Supplies a complete {@code tokenizer.json}. */
    interface Definition {
        String json() throws IOException;
    }

    private final String name;
    private final HuggingFaceTokenizer library;
    private final Definition literal;
    private final ReentrantReadWriteLock life = new ReentrantReadWriteLock();
    /** The tokenizer for literal encoding. It is created lazily, because few texts need it. */
    private HuggingFaceTokenizer literally;

    private LibraryEngine(String name, HuggingFaceTokenizer library, Definition literal) {
        this.name = name;
        this.library = library;
        this.literal = literal;
    }

    /**
     * Loads a tokenizer into the library.
     *
     * @param whole the normal definition
     * @param literal the definition that treats added tokens as plain text, loaded on first use
     * @param name the tokenizer's name, for messages
     * @throws InvalidTokenizer if the library rejects the definition
     */
    static LibraryEngine load(Definition whole, Definition literal, String name) throws IOException {
        return new LibraryEngine(name, open(whole, name), literal);
    }

    private static HuggingFaceTokenizer open(Definition definition, String name) throws IOException {
        stayOffline();
        try (ByteArrayInputStream in =
                new ByteArrayInputStream(definition.json().getBytes(StandardCharsets.UTF_8))) {
            return HuggingFaceTokenizer.newInstance(in, PLAIN);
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
        return encode(text, literally());
    }

    private synchronized HuggingFaceTokenizer literally() {
        if (literally == null) {
            life.readLock().lock();
            try {
                // Throws if the engine is closed, so that no new native tokenizer is leaked.
                library.getHandle();
                literally = open(literal, name);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            } finally {
                life.readLock().unlock();
            }
        }
        return literally;
    }

    private int[] encode(String text, HuggingFaceTokenizer by) {
        life.readLock().lock();
        try {
            long encoding = TokenizersLibrary.LIB.encode(by.getHandle(), text, false);
            try {
                return Arrays.stream(TokenizersLibrary.LIB.getTokenIds(encoding))
                        .mapToInt(Math::toIntExact)
                        .toArray();
            } finally {
                TokenizersLibrary.LIB.deleteEncoding(encoding);
            }
        } finally {
            life.readLock().unlock();
        }
    }

    @Override
    public String decode(int[] ids, boolean skipSpecial) {
        long[] wide = Arrays.stream(ids).asLongStream().toArray();
        life.readLock().lock();
        try {
            return TokenizersLibrary.LIB.decode(library.getHandle(), wide, skipSpecial);
        } finally {
            life.readLock().unlock();
        }
    }

    @Override
    public synchronized void close() {
        life.writeLock().lock();
        try {
            library.close();
            if (literally != null) {
                literally.close();
            }
        } finally {
            life.writeLock().unlock();
        }
    }

    /** Stops DJL from downloading a CUDA build of the library on GPU machines, and from sending telemetry. */
    private static void stayOffline() {
        Map.of("RUST_FLAVOR", "cpu", "OPT_OUT_TRACKING", "true", "ai.djl.offline", "true")
                .forEach(System.getProperties()::putIfAbsent);
    }
}
