package org.steelworks.ops.cli.guide;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.examples.QuickstartCorpus;

/** Runs the documented commands for training on your own text, in order, with the example recipe. */
@Timeout(900)
class OwnTextSystemTest {
    private static final Path EXAMPLES = Path.of("../docs/examples");

    @TempDir
    private Path folder;

    private String steel(String... arguments) {
        CliRun run = CliRun.of((Object[]) arguments);
        assertThat(run.exitCode())
                .as(String.join(" ", arguments) + "\n" + run.err())
                .isZero();
        return run.out();
    }

    @Test
    void shouldTrainOnATextAndExportAndGenerateWithItsTokenizer() throws Exception {
        Path project = Files.createDirectories(folder.resolve("my"));
        for (String file : List.of("own-text.yaml", "own-text.json")) {
            Files.copy(EXAMPLES.resolve(file), project.resolve(file));
        }
        tokenizer(project.resolve("tokenizer"));
        writeCorpus(folder.resolve("texts/a.jsonl"));

        String clean = project.resolve("clean").toString();
        steel(
                "prepare",
                "--in",
                folder.resolve("texts").toString(),
                "--recipe",
                "steel-text-corrected",
                "--out",
                clean);
        String shards = project.resolve("shards").toString();
        steel("pack", "--in", clean, "--tokenizer", project + "/tokenizer", "--out", shards, "--block", "257");
        String run = project.resolve("run").toString();
        steel("train", project + "/own-text.yaml", "--dir", run, "--workers", "1", "--set", "train.steps=2");
        assertThat(steel("continue", run, "--steps", "+1"))
                .as("a run of the example recipe can be continued")
                .isEmpty();
        Files.move(project.resolve("tokenizer"), project.resolve("gone"));
        Path moved = Files.move(project.resolve("run"), folder.resolve("elsewhere"));
        run = moved.toString();
        String model = steel("export", run, "--out", project.resolve("model").toString())
                .strip();

        assertThat(Path.of(model)).isDirectoryContaining(file -> file.endsWith("tokenizer.json"));
        String generated = steel("generate", "--model", model, "--prompt", "春天", "--max-new-tokens", "4", "--greedy");
        assertThat(steel("generate", "--model", run, "--prompt", "春天", "--max-new-tokens", "4", "--greedy"))
                .isEqualTo(generated);
    }

    @Test
    void shouldRefuseToTrainWithATokenizerThatDidNotPackTheShards() throws Exception {
        Path project = Files.createDirectories(folder.resolve("my"));
        for (String file : List.of("own-text.yaml", "own-text.json")) {
            Files.copy(EXAMPLES.resolve(file), project.resolve(file));
        }
        tokenizer(project.resolve("tokenizer"));
        writeCorpus(project.resolve("texts.jsonl"));
        steel(
                "pack",
                "--in",
                project.resolve("texts.jsonl").toString(),
                "--tokenizer",
                project.resolve("tokenizer").toString(),
                "--out",
                project.resolve("shards").toString(),
                "--block",
                "257");
        Path file = project.resolve("tokenizer/tokenizer.json");
        ObjectNode tokenizer = (ObjectNode) new ObjectMapper().readTree(file.toFile());
        ArrayNode merges = (ArrayNode) tokenizer.get("model").get("merges");
        merges.remove(merges.size() - 1);
        Files.writeString(file, tokenizer.toString());

        CliRun run = CliRun.of(
                "train",
                project.resolve("own-text.yaml").toString(),
                "--set=model.tokenizer=tokenizer",
                "--set=train.steps=1",
                "--dir",
                project.resolve("run").toString());

        assertThat(run.exitCode()).isEqualTo(1);
        assertThat(run.err()).contains("packed with another tokenizer").doesNotContain("\tat ");
    }

    private static void tokenizer(Path folder) throws IOException {
        Files.createDirectories(folder);
        for (String file : List.of("tokenizer.json", "tokenizer_config.json")) {
            try (InputStream in = QuickstartCorpus.class.getResourceAsStream("/quickstart/tokenizer/" + file)) {
                Files.copy(in, folder.resolve(file));
            }
        }
    }

    private static void writeCorpus(Path file) throws IOException {
        Files.createDirectories(file.getParent());
        List<String> lines = new ArrayList<>();
        for (int i = 0; i < 200; i++) {
            lines.add("{\"text\": \"春天来了, 第 " + i + " 个故事: 花园里的苹果树开了花, 孩子们在树下读书. " + "In spring the garden has "
                    + (i + 2) + " apple trees, and children read stories below them.\"}");
        }
        Files.write(file, lines);
    }
}
