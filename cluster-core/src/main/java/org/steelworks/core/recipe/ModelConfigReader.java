package org.steelworks.core.recipe;

import com.fasterxml.jackson.databind.node.ObjectNode;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.ModelSpec;

/** The text of a Hugging Face {@code config.json} as {@link ModelSpec} and back. {@link ModelFamilies} knows the keys. */
public final class ModelConfigReader {
    private ModelConfigReader() {}

    /**
     * Reads a configuration.
     *
     * @param json text of the file
     * @param where path of the file, named in errors
     * @throws IllegalArgumentException naming file, key, value and what is expected
     */
    public static ModelSpec read(String json, String where) {
        if (!(CanonicalJson.read(json, where) instanceof ObjectNode config)) {
            throw new IllegalArgumentException(where + ": a JSON object was expected");
        }
        try {
            return ModelFamilies.read(config);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(where + ": " + e.getMessage(), e);
        }
    }

    /** The keys that {@link #read} needs, and nothing else: what a checkpoint keeps of its model. */
    public static ObjectNode write(ModelSpec spec) {
        return ModelFamilies.of(spec).write(spec);
    }
}
