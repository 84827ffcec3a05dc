package org.steelworks.ops.workflow.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.run.folder.RunFolder;

class RecipeStepsTest {
    @Test
    void shouldCompleteAChangeThatReachedOnlyOneRecipe(@TempDir Path dir) throws IOException {
        Path recipe = Files.writeString(
                dir.resolve("recipe.yaml"), "train:\n  steps: 50\n  schedule: {warmup_steps: 5, decay_steps: 50}\n");
        // A folder in place of the run's recipe makes the second write fail.
        Path recorded = Files.createDirectory(dir.resolve(RunFolder.RECIPE));
        assertThatThrownBy(() -> new RecipeSteps(recipe, dir).change(80, 80)).isInstanceOf(IOException.class);
        Files.delete(recorded);
        Files.writeString(recorded, "train:\n  steps: 50\n  schedule:\n    decay_steps: 50\n");

        new RecipeSteps(recipe, dir).completeChange();

        assertThat(recipe).hasContent("train:\n  steps: 80\n  schedule: {warmup_steps: 5, decay_steps: 80}\n");
        assertThat(recorded).hasContent("train:\n  steps: 80\n  schedule:\n    decay_steps: 80\n");
    }
}
