package org.steelworks.ops.node.http;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Checks the files that a recipe references before a job is created. Blocks on disk I/O. */
@FunctionalInterface
public interface RecipeCheck {
    /**
     * The result of a check.
     *
     * @param missing a message for each missing file without which the job cannot run
     * @param unchecked a message for each file that is not on this node, but may be on another
     * @param examples the files and fields of each fine-tuning stage
     */
    record Result(List<String> missing, List<String> unchecked, List<JsonNode> examples) {
        public Result {
            missing = List.copyOf(missing);
            unchecked = List.copyOf(unchecked);
            examples = List.copyOf(examples);
        }

        public Result(List<String> missing, List<String> unchecked) {
            this(missing, unchecked, List.of());
        }
    }

    /**
     * Runs the check.
     *
     * @param recipe the recipe's text. Parse errors are left for the job scheduler to report.
     * @param name the recipe's name in messages
     * @param folder the folder against which relative paths are resolved
     * @param dir the job's folder, or null if the scheduler will choose it
     * @param confined whether the node's hub token must not be used
     * @throws IOException if a file contradicts the recipe, or exceeds a limit of the process that reads it
     */
    Result check(String recipe, String name, Path folder, Path dir, boolean confined) throws IOException;
}
