package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.cli.EpisodeFixtures.lines;
import static org.steelworks.ops.cli.EpisodeFixtures.succeeded;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.EpisodeFixtures;
import org.steelworks.ops.run.episode.LoopbackEnvironment;

class SampleEpisodesTest {
    private final LoopbackEnvironment server = EpisodeFixtures.twoLookups();

    @TempDir
    private Path folder;

    @AfterEach
    void stopServer() {
        server.close();
    }

    private CliRun sample(String url, String out, Object... options) {
        return CliRun.of(Stream.concat(
                        Stream.of(
                                "sample",
                                folder.resolve("model"),
                                "--prompts",
                                folder.resolve("tasks.jsonl"),
                                "--out",
                                folder.resolve(out),
                                "--environment",
                                url,
                                "--completions=3",
                                "--temperature=1"),
                        Stream.of(options))
                .toArray());
    }

    @Test
    void finetuneLearnsOnlyTheModelsTurnsOfTheDistinctSuccesses() throws IOException {
        List<Path> files = EpisodeFixtures.sampleSuccesses(
                folder, EpisodeFixtures.tasks(folder.resolve("tasks.jsonl"), 19), server.url());

        assertThat(lines(files.get(0).resolveSibling("answers.jsonl")))
                .hasSize(19)
                .allMatch(line -> line.get("answers").size() == 2);
        List<JsonNode> right = lines(files.get(0));
        assertThat(right).hasSize(10);
        assertThat(right.get(1).get("messages").findValuesAsText("role"))
                .containsExactly("user", "assistant", "tool", "assistant");
        assertThat(right.get(1).at("/messages/0/content").asText()).isEqualTo("Task 2.");
        assertThat(right.get(1).at("/tools/0/function/name").asText()).isEqualTo("lookup");

        String preview = succeeded(
                        CliRun.of("finetune", folder.resolve("Ada"), "--data", files.get(0), files.get(1), "--dry-run"))
                .err()
                .replace("Ben", "Ada");
        String call =
                "<tool_call>\n  | {\"name\": \"lookup\", \"arguments\": {\"name\": \"Ada\"}}\n  | </tool_call><|im_end|>";
        assertThat(preview)
                .contains("so SFT", "assistant:«" + call + "»tool:ask again<|im_end|>assistant:«" + call + "»");
    }

    @Test
    void shouldResumeAtAnotherUrlAndCapacityWithTheSameEpisodes() throws IOException {
        EpisodeFixtures.caller(folder.resolve("model"));
        Files.write(folder.resolve("tasks.jsonl"), Collections.nCopies(7, "{}"));
        succeeded(sample(server.url(), "out"));
        Path answers = folder.resolve("out/answers.jsonl");
        List<String> whole = Files.readAllLines(answers);
        Files.write(answers, whole.subList(0, 2));

        assertThat(sample(server.url(), "out", "--turns=3").err()).contains("use the same options to resume");
        try (LoopbackEnvironment moved = EpisodeFixtures.twoLookups()) {
            moved.setCapacity(2);
            assertThat(succeeded(sample(moved.url(), "out")).err()).contains("were played against " + server.url());
            assertThat(moved.actions()).isEqualTo(5 * 3 * 2);
        }
        assertThat(Files.readAllLines(answers)).isEqualTo(whole);
        assertThat(lines(answers).stream().map(line -> line.get("prompt"))).doesNotHaveDuplicates();
    }

    @Test
    void shouldLeaveOutSuccessesThatWereCutOff() throws IOException {
        EpisodeFixtures.caller(folder.resolve("model"));
        EpisodeFixtures.tasks(folder.resolve("tasks.jsonl"), 1);
        Path program = Files.writeString(folder.resolve("reward.sh"), "while read -r l; do echo 1; done");

        assertThat(succeeded(sample(server.url(), "out", "--turns=1", "--reward", "sh " + program))
                        .err())
                .contains("the 3 right ones", "or --turns");
        assertThat(folder.resolve("out/right.jsonl")).isEmptyFile();
    }
}
