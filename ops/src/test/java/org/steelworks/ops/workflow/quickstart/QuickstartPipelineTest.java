package org.steelworks.ops.workflow.quickstart;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.workflow.text.FittedLine;

class QuickstartPipelineTest {
    private static final QuickstartConsole CONSOLE = new QuickstartConsole() {
        @Override
        public void println(String line) {}

        @Override
        public void progress(String stage, double fraction, FittedLine detail) {}
    };

    @Test
    void shouldRequireResumeOnlyIfQuickstartOutputExists(@TempDir Path dir) throws IOException {
        Path corpus = Files.createDirectories(dir.resolve("corpus"));
        QuickstartPipeline run = new QuickstartPipeline(dir, 1, CONSOLE, new Stages(dir, CONSOLE));

        run.createFolder(false, "node");
        run.createFolder(true, "corpus", "node");

        assertThat(corpus).isDirectory();
        assertThatThrownBy(() -> run.createFolder(false, "corpus", "node"))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("add --resume to continue it");
    }

    @Test
    void shouldRejectASeedThatDiffersFromTheSavedRecipe(@TempDir Path dir) throws IOException {
        QuickstartPipeline run = new QuickstartPipeline(dir, 1, CONSOLE, new Stages(dir, CONSOLE));
        assertThat(run.seed(null)).isEqualTo(3407);
        assertThat(run.seed(5L)).isEqualTo(5);

        Files.writeString(dir.resolve("recipe.yaml"), "train:\n  seed: -5\n");

        assertThat(run.seed(-5L)).isEqualTo(-5);
        assertThatThrownBy(() -> run.seed(5L)).hasMessageContaining("began with seed -5: leave out --seed");
    }
}
