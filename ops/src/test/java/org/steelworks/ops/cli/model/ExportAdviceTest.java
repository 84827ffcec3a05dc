package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;

class ExportAdviceTest {
    private static final String SERVER = " --server http://127.0.0.1:8080";

    @TempDir
    private Path folder;

    private Path model;

    @BeforeEach
    void writeModel() throws IOException {
        model = TinyModel.write(folder.resolve("my model"));
    }

    @Test
    void shouldPrintQuotedCommandsForAGgufFile() {
        Path file = folder.resolve("it's.gguf");

        CliRun run = CliRun.of("export", model, "--tokenizer=" + model, "--format=gguf", "--out", file);

        assertThat(run.out().lines()).containsExactly(file.toString());
        assertThat(run.err().lines())
                .endsWith(
                        "serve it with: llama-server -m '" + folder + "/it'\\''s.gguf' --jinja",
                        "check that server with: steel check '" + model + "' --tokenizer '" + model + "'" + SERVER);
    }

    @Test
    void shouldCheckAnEditedGgufFileAgainstAFolderWithTheSameEdits() {
        Path edited = folder.resolve("m-folder");

        CliRun run = CliRun.of(
                "export",
                model,
                "--layers=0,2",
                "--average-with",
                model,
                "--format=gguf",
                "--out",
                folder.resolve("m.gguf"));

        assertThat(run.err())
                .contains("steel export '" + model + "' --layers '0,2' --average-with '" + model + "' --out " + edited
                        + "\n")
                .endsWith("steel check " + edited + SERVER + "\n");
    }

    @Test
    void shouldCheckAFolderAgainstItsSourceUnlessItIsEdited() {
        CliRun same = CliRun.of("export", "--model", model, "--out", folder.resolve("same"));
        CliRun pruned = CliRun.of("export", model, "--layers=1", "--out", folder.resolve("pruned"));

        assertThat(same.out().lines()).containsExactly(folder.resolve("same").toString());
        assertThat(same.err()).endsWith("steel check '" + model + "'" + SERVER + "\n");
        assertThat(pruned.err()).endsWith("steel check " + folder.resolve("pruned") + SERVER + "\n");
    }
}
