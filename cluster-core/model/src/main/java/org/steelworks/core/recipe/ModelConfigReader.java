package org.steelworks.core.recipe;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.ModelSpec;

/**
 * Converts between a Hugging Face {@code config.json} and a {@link ModelSpec}. {@link ModelFamilies} defines the keys.
 */
public final class ModelConfigReader {
    private static final int MAX_BYTES = 1 << 20;

    private ModelConfigReader() {}

    /** Reads a configuration file; see {@link #readText} and {@link #read(String, String)}. */
    public static ModelSpec read(Path file) throws IOException {
        return read(readText(file), file.toString());
    }

    /**
     * Parses a configuration. Synchronized to bound memory use, because validating the largest model takes tens of
     * megabytes.
     *
     * @param json the file's content
     * @param sourceName the file's path, for error messages
     * @throws IllegalArgumentException naming the file, the key, and the actual and expected values
     */
    public static synchronized ModelSpec read(String json, String sourceName) {
        if (!(CanonicalJson.read(json, sourceName) instanceof ObjectNode config)) {
            throw new IllegalArgumentException(sourceName + ": a JSON object was expected");
        }
        try {
            return ModelFamilies.read(config);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(sourceName + ": " + e.getMessage(), e);
        }
    }

    /** Returns exactly the keys that {@link #read} needs. Checkpoints store the model configuration in this form. */
    public static ObjectNode write(ModelSpec spec) {
        return ModelFamilies.of(spec).write(spec);
    }

    /**
     * The text of a configuration file.
     *
     * @throws IllegalArgumentException if the file is larger than the limit
     */
    public static String readText(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw new IllegalArgumentException(
                        file + " is larger than " + MAX_BYTES + " bytes, the limit for a model configuration");
            }
            return new String(bytes, StandardCharsets.UTF_8);
        }
    }
}
