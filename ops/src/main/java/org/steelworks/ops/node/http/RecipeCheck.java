package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Looks for the files that a recipe names, before a job is made of it. Waits for disks. */
@FunctionalInterface
public interface RecipeCheck {
    /**
     * What was found, a sentence each.
     *
     * @param missing no job could go on without it
     * @param unchecked is not on this node; another one may have it
     * @param examples the files and fields of each fine-tuning stage
     */
    record Found(List<String> missing, List<String> unchecked, List<JsonNode> examples) {
        public Found {
            missing = List.copyOf(missing);
            unchecked = List.copyOf(unchecked);
            examples = List.copyOf(examples);
        }

        public Found(List<String> missing, List<String> unchecked) {
            this(missing, unchecked, List.of());
        }
    }

    /**
     * Looks.
     *
     * @param recipe text; one that cannot be read is left to the job scheduler, which says why
     * @param name what messages call it
     * @param folder against which relative paths are resolved
     * @param confined whether the node's hub token must not be used
     * @throws IOException if a file exceeds a limit of the process that reads it
     */
    Found look(String recipe, String name, Path folder, boolean confined) throws IOException;
}
