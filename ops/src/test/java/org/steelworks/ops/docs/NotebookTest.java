package org.steelworks.ops.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** Checks the notebook for a borrowed GPU without executing it. {@code CudaNotebookSystemTest} executes it. */
class NotebookTest {
    private static final Path NOTEBOOK = Page.REPO_ROOT.resolve("docs/examples/borrowed-gpu.ipynb");

    @Test
    void shouldStoreNoOutputs() throws IOException {
        JsonNode notebook = new ObjectMapper().readTree(NOTEBOOK.toFile());

        assertThat(notebook.findValues("outputs")).isNotEmpty().allMatch(JsonNode::isEmpty);
        assertThat(notebook.findValues("execution_count")).allMatch(JsonNode::isNull);
    }

    @Test
    void shouldContainNoBannedWords() throws IOException {
        assertThat(BannedWords.findViolations(Files.readString(NOTEBOOK))).isEmpty();
    }

    /** The notebook installs the distribution's Maven, which is 3.6.3 in Ubuntu 22.04. */
    @Test
    void shouldNameASystemWhoseMavenTheBuildAccepts() throws IOException {
        assertThat(NOTEBOOK).content().contains("Ubuntu 22.04");
        assertThat(Page.REPO_ROOT.resolve("pom.xml")).content().contains("<requireMavenVersion><version>[3.6.3,)");
    }
}
