package org.steelworks.ops.workflow.finetune;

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
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.EpisodeFixtures;
import org.steelworks.ops.run.episode.LoopbackEnvironment;
import org.steelworks.ops.run.report.RunRecord;

class FinetuneEpisodesSystemTest {
    private final LoopbackEnvironment server = EpisodeFixtures.twoLookups();

    @TempDir
    private Path folder;

    private Path model;
    private Path tasks;
    private Path out;

    @BeforeEach
    void writeInputs() throws IOException {
        model = EpisodeFixtures.caller(folder.resolve("model"));
        tasks = EpisodeFixtures.tasks(folder.resolve("tasks.jsonl"), 24);
        out = folder.resolve("out");
    }

    @AfterEach
    void stopServer() {
        server.close();
    }

    private CliRun finetune(String url, Object... options) {
        return CliRun.of(Stream.concat(
                        Stream.of("finetune", model, "--data", tasks, "--out", out, "--environment", url),
                        Stream.of(options))
                .toArray());
    }

    @Test
    void shouldTrainOnEpisodesAndResumeAtAnotherUrl() throws IOException {
        Object[] options = {"--turns=3", "--lora", "--set=train.steps=3", "--set=train.global_batch=1", "--resume"};
        server.setCapacity(4);
        // The starting model plays 4 held-out episodes, and each step 4 more. An episode has two calls.
        server.setFaults(message ->
                server.actions() > 2 * (4 + 4) ? LoopbackEnvironment.Fault.BINARY : LoopbackEnvironment.Fault.NONE);

        CliRun failed = finetune(server.url(), options);

        assertThat(failed.exitCode()).as(failed.err()).isEqualTo(1);
        assertThat(failed.err())
                .contains(
                        "so GRPO; 20 to train on and 4 held out",
                        "a group has only 4 episodes",
                        "Tools:  lookup, finish",
                        "LoRA of rank 8",
                        "the environment " + server.url());
        assertThat(RunRecord.read(out.resolve("run")).steps()).isEqualTo(1);
        server.stop();

        try (LoopbackEnvironment moved = EpisodeFixtures.twoLookups()) {
            CliRun resumed = succeeded(finetune(moved.url(), options));

            assertThat(moved.actions()).isEqualTo(2 * (4 + 4 + 4));
            assertThat(resumed.out()).contains("tool: ask again", "successes", "It is step 3 of 3");
            JsonNode summary = JSON.readTree(out.resolve("summary.json").toFile());
            long even = lines(out.resolve("split/held-out.jsonl")).stream()
                    .filter(row -> row.get("answer").asInt() % 2 == 0)
                    .count();
            assertThat(summary.get("successes_before").asLong()).isEqualTo(even);
            assertThat(summary.get("turns_after").asDouble()).isEqualTo(2);

            succeeded(CliRun.of(
                    "eval",
                    out.resolve("run"),
                    "--data",
                    out.resolve("split/held-out.jsonl"),
                    "--environment",
                    moved.url(),
                    "--out",
                    folder.resolve("scores")));
            assertThat(lines(ResultFiles.newest(folder.resolve("scores")).samples("examples")).stream()
                            .map(line -> line.get("messages")))
                    .containsExactlyElementsOf(summary.get("episodes").findValues("after").stream()
                            .map(episode -> episode.get("messages"))
                            .toList());
        }
    }

    @Test
    @Tag("long")
    void shouldTrainWithSftOnSampledEpisodes() throws IOException {
        List<Path> files = EpisodeFixtures.sampleSuccesses(folder, tasks, server.url());

        CliRun run = succeeded(CliRun.of(
                "finetune", model, "--data", files.get(0), files.get(1), "--out", out, "--set=train.steps=1"));

        assertThat(run.err()).contains("conversations, so SFT");
        assertThat(out.resolve("model/model.safetensors")).exists();
    }

    @Test
    void shouldRefuseAnUnusableEnvironmentBeforeTraining() throws IOException {
        Files.write(tasks, Collections.nCopies(12, "{}"));
        assertThat(succeeded(finetune(server.url(), "--dry-run")).err())
                .contains("9 to train on and 3 held out", "user:Task ");
        assertThat(server.actions()).isZero();

        assertThat(finetune(server.url(), "--reward=gsm8k").err()).contains("built-in reward cannot score episodes");
        assertThat(finetune(server.url(), "--teacher", model).err()).contains("without --teacher");
        model = EpisodeFixtures.talker(folder.resolve("talker"));
        assertThat(finetune(server.url()).err()).contains("none of 3 held-out episodes got a reward");
        server.setCapacity(1);
        assertThat(finetune(server.url()).err())
                .contains("holds 1 episode at a time", "max_concurrent_envs of at least 8");
        server.setStatuses(path -> 404);
        for (CliRun failed : List.of(
                finetune(server.url()),
                CliRun.of("sample", model, "--prompts", tasks, "--out", out, "--environment", server.url()),
                CliRun.of("eval", model, "--data", tasks, "--out", out, "--environment", server.url()))) {
            assertThat(failed.exitCode()).isEqualTo(1);
            assertThat(failed.err()).contains("the environment " + server.url(), "404");
        }
        assertThat(out).doesNotExist();
    }
}
