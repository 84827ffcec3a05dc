package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.ops.cli.EpisodeFixtures.JSON;
import static org.steelworks.ops.cli.EpisodeFixtures.lines;
import static org.steelworks.ops.cli.EpisodeFixtures.succeeded;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.data.finetune.row.EpisodeRow;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.EpisodeFixtures;
import org.steelworks.ops.run.episode.LoopbackEnvironment;
import org.steelworks.ops.run.episode.ScriptedGame;

class EvalEpisodesTest {
    private final LoopbackEnvironment server = EpisodeFixtures.twoLookups();

    @TempDir
    private Path folder;

    private Path model;
    private Path tasks;

    @BeforeEach
    void writeInputs() throws IOException {
        model = EpisodeFixtures.caller(folder.resolve("model"));
        tasks = EpisodeFixtures.tasks(folder.resolve("tasks.jsonl"), 5);
    }

    @AfterEach
    void stopServer() {
        server.close();
    }

    private CliRun eval(String out, Object... options) {
        return CliRun.of(Stream.concat(
                        Stream.of(
                                "eval",
                                "--model",
                                model,
                                "--data",
                                tasks,
                                "--out",
                                folder.resolve(out),
                                "--environment",
                                server.url(),
                                "--json"),
                        Stream.of(options))
                .toArray());
    }

    private static JsonNode scores(CliRun run) throws IOException {
        return JSON.readTree(succeeded(run).out()).at("/scores/examples");
    }

    private List<JsonNode> samples(String out) throws IOException {
        return lines(ResultFiles.newest(folder.resolve(out)).samples("examples"));
    }

    @Test
    void shouldScoreWholeEpisodesAndCompareTwoModels() throws IOException {
        JsonNode scores = scores(eval("caller"));

        assertThat(Stream.of("acc", "reward", "turns", "tool_calls", "tool_errors", "cut_off")
                        .map(name -> scores.get(name).asDouble()))
                .containsExactly(0.6, 0.6, 2.0, 2.0, 0.0, 0.0);
        assertThat(scores.get("acc_stderr").asDouble()).isBetween(0.2449, 0.2450);
        JsonNode sample = samples("caller").get(2);
        assertThat(sample.get("messages").findValuesAsText("role"))
                .containsExactly("user", "assistant", "tool", "assistant", "tool");
        assertThat(sample.at("/doc/question").asText()).isEqualTo("Task 2.");
        assertThat(sample.at("/resps/0/0").asText()).contains("assistant: lookup({\"name\":", "tool: ask again");
        assertThat(sample.get("target").asText()).isEqualTo("2");
        assertThat(sample.toString()).doesNotContain(ScriptedGame.SECRET, EpisodeRow.FIELD, "steelworks_scoring");
        assertThat(ResultFiles.newest(folder.resolve("caller"))
                        .read()
                        .at("/configs/examples/environment")
                        .asText())
                .isEqualTo(server.url());

        model = EpisodeFixtures.talker(folder.resolve("talker"));
        assertThat(succeeded(eval("talks", "--turns", 3)).err()).contains("gave no reward in any episode");
        JsonNode compared = JSON.readTree(succeeded(CliRun.of(
                                "eval", "compare", folder.resolve("caller"), folder.resolve("talks"), "--json"))
                        .out())
                .at("/tasks/examples");
        assertThat(compared.get("questions").asInt()).isEqualTo(5);
        assertThat(compared.get("only_first_right").asInt()).isEqualTo(3);
        assertThat(compared.get("differences").findValuesAsText("what")).containsExactly("turns");
    }

    /** 35 rows are three batches of 16, the last one partial. */
    @Test
    void equalRowsGetTheirOwnSeedsWhateverTheCapacity() throws IOException {
        Files.write(tasks, Collections.nCopies(35, "{}"));
        succeeded(eval("large"));
        server.setCapacity(1);

        assertThat(succeeded(eval("small")).err()).contains("holds 1 episode at a time");
        assertThat(samples("small")).isEqualTo(samples("large"));
        assertThat(samples("small").stream()
                        .map(line -> line.at("/doc/question").asText()))
                .hasSize(35)
                .doesNotHaveDuplicates();
    }

    @Test
    void aFailingEnvironmentGivesNoScoreAndTheEvaluationResumes() throws IOException {
        tasks = EpisodeFixtures.tasks(tasks, 9);
        server.setCapacity(2);
        server.setFaults(message -> message.at("/data/task").asInt() == 8
                ? LoopbackEnvironment.Fault.BINARY
                : LoopbackEnvironment.Fault.NONE);

        CliRun failed = eval("out");

        assertThat(failed.exitCode()).isEqualTo(1);
        assertThat(failed.out()).isEmpty();
        assertThat(failed.err()).contains("the environment " + server.url());

        server.failActions(LoopbackEnvironment.Fault.EXECUTION_ERROR, 1);
        int actions = server.actions();
        CliRun resumed = eval("out");

        assertThat(resumed.err()).contains("8 samples were already done", "the game crashed");
        assertThat(scores(resumed).get("acc").asDouble()).isEqualTo(5.0 / 9);
        assertThat(server.actions() - actions)
                .as("the failed call, its repetition, and the last episode")
                .isEqualTo(2 + 2);
    }

    @Test
    void shouldAddTheNamedRewardsOfAProgramAndApplyTheLimits() throws IOException {
        Path program =
                Files.writeString(folder.resolve("reward.sh"), "while read -r l; do echo '{\"a\": 1, \"b\": 2}'; done");

        JsonNode scores = scores(eval(
                "out",
                "--turns=1",
                "--limit=2",
                "--reward",
                "sh " + program,
                "--reward-weights=b=3,a=0.5",
                "--reward-copies=2"));

        assertThat(Stream.of("reward", "reward/a", "reward/b", "turns", "cut_off")
                        .map(name -> scores.get(name).asDouble()))
                .containsExactly(6.5, 1.0, 2.0, 1.0, 1.0);
        assertThat(samples("out")).hasSize(2);
    }

    @Test
    void shouldPlayATextGameAndKeepItsLastReward() throws IOException {
        model = EpisodeFixtures.talker(folder.resolve("talker"));
        try (LoopbackEnvironment game = LoopbackEnvironment.textGame()) {
            Function<String, CliRun> play = total -> CliRun.of(
                    "eval",
                    model,
                    "--data",
                    tasks,
                    "--limit=1",
                    "--out",
                    folder.resolve(total),
                    "--environment",
                    game.url(),
                    "--environment-reward",
                    total,
                    "--observation=text",
                    "--json");
            double move = ScriptedGame.Text.score(0, "Fine!!") / 10.0;

            assertThat(move).isPositive();
            assertThat(scores(play.apply("last")).get("reward").asDouble()).isEqualTo(move);
            assertThat(scores(play.apply("sum")).get("reward").asDouble()).isEqualTo(move + move + move);
        }
    }

    @Test
    void shouldRefuseOptionsThatDoNotApplyAndNameOptionsInErrors() throws IOException {
        Map.of(
                        "--tasks=gsm8k",
                        "omit --tasks",
                        "--reward=gsm8k",
                        "built-in reward cannot score episodes",
                        "--classes",
                        "--classes does not apply",
                        "--turns=0",
                        "give at least 1",
                        "--reward-copies=2",
                        "add --reward",
                        "--environment-reward=mean",
                        "give sum or last")
                .forEach((option, message) -> {
                    CliRun refused = eval("out", option);
                    assertThat(refused.exitCode()).as(option).isEqualTo(2);
                    assertThat(refused.err()).contains(message);
                });
        for (String option : List.of("--turns=2", "--observation=text", "--max-new-tokens=9")) {
            assertThat(CliRun.of("eval", model, "--data", tasks, "--out", folder, "--tasks=examples", option)
                            .err())
                    .contains("add --environment");
        }
        assertThat(server.contacts()).isZero();

        Files.writeString(tasks, "{\"prompt\": \"" + "x".repeat(900) + "\"}");
        assertThat(eval("out").err())
                .contains("lower --max-new-tokens", "--observation")
                .doesNotContain("grpo.");
    }
}
