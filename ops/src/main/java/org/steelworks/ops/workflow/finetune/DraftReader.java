package org.steelworks.ops.workflow.finetune;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.steelworks.core.recipe.Recipe;

/**
 * Parses recipe drafts during planning.
 *
 * @param overrides the user's settings, including those derived from {@code --workers} and {@code --threads}
 */
record DraftReader(FinetuneConsole console, Request request, OutputFolder folder, List<String> overrides) {
    /** Returns only the user's settings. */
    RecipeDraft userDraft() {
        return new RecipeDraft().withAll(overrides);
    }

    /** Adds placeholders for required keys and the user's overrides, and adapts the batch to them. */
    RecipeDraft complete(RecipeDraft candidate) {
        return BatchRule.adapt(candidate, userDraft())
                .withDefault("train.steps", request.sets("train.epochs") ? 0 : 1)
                .withAll(overrides);
    }

    /** Completes a draft, and parses it as if it were the output folder's recipe. */
    Recipe read(RecipeDraft candidate) {
        Path file = folder.dir().resolve(".recipe.yaml");
        try {
            try {
                Files.writeString(file, complete(candidate).yaml());
                return console.readRecipe(file, List.of(), null);
            } finally {
                Files.deleteIfExists(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
