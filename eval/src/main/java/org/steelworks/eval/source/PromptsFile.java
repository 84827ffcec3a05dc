package org.steelworks.eval.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.core.digest.CanonicalJson;

/**
 * Reads a benchmark's optional {@code prompts.json}, which lists the preprocessing operators that make prompts match
 * the training text: {@code {"prompt_mappers": ["punctuation_normalization_mapper"]}}.
 */
public final class PromptsFile {
    static final String NAME = "prompts.json";
    private static final String MAPPERS = "prompt_mappers";

    private PromptsFile() {}

    /** Returns the operator names in order, or an empty list if the file is absent. */
    public static List<String> mappers(Path folder) throws IOException {
        Path file = folder.resolve(NAME);
        if (!Files.exists(file)) {
            return List.of();
        }
        JsonNode names =
                CanonicalJson.read(Files.readString(file), file.toString()).path(MAPPERS);
        List<String> mappers = new ArrayList<>();
        for (JsonNode name : names) {
            mappers.add(name.asText());
        }
        if (!names.isArray() || mappers.contains("")) {
            throw new InvalidTaskData(file + ": key " + MAPPERS + " is " + names
                    + ", but a list of operator names is expected; use [] to leave prompts unchanged");
        }
        return mappers;
    }
}
