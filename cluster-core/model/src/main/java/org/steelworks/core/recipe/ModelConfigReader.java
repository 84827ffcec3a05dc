package org.steelworks.core.recipe;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.ModelSpec;

/**
 * Converts between a Hugging Face {@code config.json} and a {@link ModelSpec}. {@link ModelFamilies} defines the keys.
 */
public final class ModelConfigReader {
    private static final int MAX_BYTES = 1 << 20;

    /** The key of the ids that only runs and checkpoints have. An export has them in its generation settings. */
    private static final String RECORDED_IDS = "steelworks_tokens";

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
        if (!(CanonicalJson.readLeniently(json, sourceName) instanceof ObjectNode config)) {
            throw new IllegalArgumentException(sourceName + ": a JSON object was expected");
        }
        try {
            return withRecordedIds(ModelFamilies.read(config), config.path(RECORDED_IDS));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(sourceName + ": " + e.getMessage(), e);
        }
    }

    /**
     * Describes a conflict between the RoPE keys of a file, and the edit that removes it. {@link #read} accepts such a
     * file, because stored runs began from it. Returns empty for a file that {@link #read} refuses.
     */
    public static Optional<String> ropeConflict(Path file) throws IOException {
        try {
            return CanonicalJson.readLeniently(readText(file), file.toString()) instanceof ObjectNode config
                    ? ModelFamilies.ropeConflict(config).map(conflict -> file + ": " + conflict)
                    : Optional.empty();
        } catch (IllegalArgumentException refused) {
            return Optional.empty();
        }
    }

    private static ModelSpec withRecordedIds(ModelSpec spec, JsonNode ids) {
        if (ids.isMissingNode()) {
            return spec;
        }
        List<Integer> ends = new ArrayList<>();
        ids.path("other_eos_token_ids").forEach(id -> ends.add(id.asInt(-1)));
        return spec.toBuilder()
                .recordedIds(ids.path("pad_token_id").asInt(-1), ends)
                .build();
    }

    /** Returns exactly the keys that {@link #read} needs. Checkpoints store the model configuration in this form. */
    public static ObjectNode write(ModelSpec spec) {
        ObjectNode config = ModelFamilies.of(spec).write(spec);
        if (spec.hasRecordedIds()) {
            ObjectNode ids = config.putObject(RECORDED_IDS).put("pad_token_id", spec.padId());
            spec.otherEndIds().forEach(ids.putArray("other_eos_token_ids")::add);
        }
        return config;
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
