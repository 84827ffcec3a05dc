package org.steelworks.ops.cli.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.ops.cli.recipe.RecipeOptions;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Parses recipe drafts during planning.
 *
 * @param overrides the user's settings, including those derived from {@code --workers} and {@code --threads}
 */
record DraftReader(CommandSpec command, Request request, OutputFolder folder, List<String> overrides) {
    /**
     * Parses a draft as if it were the output folder's recipe, after adding placeholders for required keys and the
     * user's overrides.
     */
    Recipe read(RecipeDraft candidate) {
        RecipeDraft complete = candidate
                .withDefault("train.steps", request.sets("train.epochs") ? 0 : 1)
                .withDefault("train.global_batch", 1)
                .withDefault("train.micro_batch", 1)
                .withAll(overrides);
        Path file = folder.dir().resolve(".recipe.yaml");
        try {
            try {
                Files.writeString(file, complete.yaml());
                return RecipeOptions.read(command, file, List.of(), null);
            } finally {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
