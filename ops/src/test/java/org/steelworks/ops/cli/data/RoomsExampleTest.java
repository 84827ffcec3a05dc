package org.steelworks.ops.cli.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;

/** {@code steel data example --task rooms}. {@code OpenEnvPackageTest} runs its programs. */
class RoomsExampleTest {
    @TempDir
    Path folder;

    @BeforeEach
    void writeExample() {
        assertThat(CliRun.of("data", "example", "--task", "rooms", folder).exitCode())
                .isZero();
    }

    private List<JsonNode> rows(String name) throws IOException {
        List<JsonNode> rows = new ArrayList<>();
        for (String line : Files.readAllLines(folder.resolve(name))) {
            rows.add(JSON.readTree(line));
        }
        return rows;
    }

    /** Follows a row's directory to its answer, and returns the number of redirects. */
    private static int redirects(JsonNode row) {
        JsonNode directory = row.at("/reset/directory");
        JsonNode entry = directory.get(row.at("/reset/person").asText());
        int count = 0;
        for (; entry.isTextual(); count++) {
            entry = directory.get(entry.asText());
        }
        assertThat(entry).isEqualTo(row.get("answer"));
        assertThat(directory).doesNotHaveDuplicates();
        assertThat(row.get("redirects").asInt()).isEqualTo(count);
        return count;
    }

    @Test
    void shouldWriteDistinctTasksWhoseDirectoriesLeadToTheirAnswers() throws IOException {
        List<JsonNode> train = rows("train.jsonl");
        List<JsonNode> heldOut = rows("held-out.jsonl");

        assertThat(train.stream().map(row -> "" + redirects(row)).collect(Collectors.joining()))
                .isEqualTo("112".repeat(40));
        assertThat(heldOut.stream().map(row -> "" + redirects(row)).collect(Collectors.joining()))
                .isEqualTo("0".repeat(12) + "1".repeat(12) + "2".repeat(12));
        assertThat(train).doesNotHaveDuplicates().doesNotContainAnyElementsOf(heldOut);
    }

    @Test
    void shouldWriteARecipeThatUsesEveryRow() throws IOException {
        Path model = TinyModel.write(folder.resolve("model"));

        CliRun run = CliRun.of(
                "data",
                "show",
                folder.resolve("rooms.yaml"),
                "--set",
                "model.init=" + model,
                "--set",
                "grpo.prompt_tokens=128",
                "--set",
                "grpo.new_tokens=128");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).contains("120 of 120 rows used");
    }

    @Test
    void shouldNeitherOverwriteFilesNorIgnoreAModel() {
        assertThat(CliRun.of("data", "example", "--task", "rooms", folder).err())
                .contains("already exists");
        assertThat(CliRun.of("data", "example", "--task", "rooms", "--model", "m", folder.resolve("new"))
                        .err())
                .contains("change model.init");
    }
}
