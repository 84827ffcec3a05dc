package org.steelworks.data.clean.recipe;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.steelworks.core.digest.DigestStream;

/**
 * A digest of a recipe's text and of the content of its model files. It detects a replaced model even if the size and
 * modification time are the same.
 */
final class RecipeDigest {
    private RecipeDigest() {}

    static String of(String yaml, List<LoadedModelFile> models) {
        DigestStream digest = new DigestStream().put(ByteBuffer.wrap(yaml.getBytes(StandardCharsets.UTF_8)));
        for (LoadedModelFile model : models) {
            String description = model.bytes() + ":" + model.digest().hex();
            digest.put(ByteBuffer.wrap(description.getBytes(StandardCharsets.UTF_8)));
        }
        return digest.digest().hex();
    }
}
