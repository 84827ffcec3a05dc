package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.checkpoint.ledger.StepLedgerReader;
import org.steelworks.checkpoint.store.DirectoryStore;
import org.steelworks.core.generation.Chapter;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.cli.TrainedRun;
import org.steelworks.ops.testkit.TinyModel;

/** Runs GRPO with real processes, a randomly initialized model and an external reward program. */
@Timeout(900)
class RewardSystemTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int STEPS = 3;
    private static final int PROMPTS = 4;
    private static final int COMPLETIONS = 3;

    /** A reward script that returns the length of the input line plus a bonus read from a file. */
    private static final String REWARD_SCRIPT = """
            while read -r line; do
              echo $((${#line} + $(cat %s)))
            done
            """;

    @TempDir
    private Path folder;

    private Path recipe(String reward) throws IOException {
        TinyModel.write(folder.resolve("model"));
        StringBuilder prompts = new StringBuilder();
        for (int i = 0; i < 2 * PROMPTS; i++) {
            prompts.append("{\"prompt\": \"")
                    .append(i)
                    .append(" + 1\", \"answer\": \"")
                    .append(i + 1)
                    .append("\"}\n");
        }
        Files.writeString(folder.resolve("prompts.jsonl"), prompts);
        return Files.writeString(folder.resolve("grpo.yaml"), """
                kind: grpo
                model: {init: model}
                data: {train: [{path: prompts.jsonl}], validation: [{path: prompts.jsonl}]}
                grpo: {completions: %d, prompt_tokens: 120, new_tokens: 8, reward: %s}
                train:
                  steps: %d
                  global_batch: %d
                  micro_batch: 1
                  precision: fp32
                  validate_every: 2
                  validate_batches: 2
                  optimizer: {lr: 1.0e-2}
                  schedule: {warmup_steps: 0}
                cluster: {workers: {max: 2}}
                """.formatted(COMPLETIONS, reward, STEPS, PROMPTS));
    }

    private Path train(Path recipe, int workers) {
        Path run = folder.resolve("run-" + workers);
        CliRun train = CliRun.of("train", recipe, "--dir", run, "--workers", workers);
        assertThat(train.exitCode()).as(train.err()).isZero();
        assertThat(train.err()).contains("reward ").contains("reward of held-out prompts");
        return run;
    }

    @Test
    void completionsAndRewardsAreReproducibleForAnyWorkerCount() throws IOException {
        Path bonus = Files.writeString(folder.resolve("bonus"), "0");
        Files.writeString(folder.resolve("reward.sh"), REWARD_SCRIPT.formatted(bonus));
        Path recipe = recipe("{command: [sh, reward.sh]}");
        Path oneWorkerRun = train(recipe, 1);
        Path twoWorkerRun = train(recipe, 2);

        new TrainedRun(twoWorkerRun).assertSameAs(new TrainedRun(oneWorkerRun), STEPS);
        for (int step = 1; step <= STEPS; step++) {
            Path answers = twoWorkerRun.resolve("completions-" + step + ".jsonl");
            assertThat(answers).hasSameBinaryContentAs(oneWorkerRun.resolve("completions-" + step + ".jsonl"));
            assertThat(answers).content().hasLineCount(PROMPTS * COMPLETIONS);
        }
        assertMetricsMatchCompletions(oneWorkerRun);

        assertThat(CliRun.of("ledger", "verify", oneWorkerRun).exitCode()).isZero();
        Files.writeString(bonus, "1");
        CliRun verifyWithChangedReward = CliRun.of("ledger", "verify", oneWorkerRun);
        assertThat(verifyWithChangedReward.exitCode()).isEqualTo(1);
        assertThat(verifyWithChangedReward.err())
                .contains("step 1 does not repeat the ledger")
                .contains("grpo.reward is not a pure function");
    }

    @Test
    void randomRewardsAreRefusedUnlessTheyAreRecorded() throws IOException {
        Files.writeString(folder.resolve("reward.sh"), "while read -r line; do n=$((n + 1)); echo $n; done");
        Path run = folder.resolve("run");

        assertThat(Steel.expectFailure("train", recipe("{command: [sh, reward.sh]}"), "--dir", run, "--workers", 1))
                .contains("the reward program gave one answer", "grpo.reward.record: true");
        assertThat(run.resolve("ledger.jsonl")).isEmptyFile();

        Path recipe = folder.resolve("grpo.yaml");
        Steel.ok("train", recipe, "--dir", run, "--resume", "--workers", 1, "--set", "grpo.reward.record=true");
    }

    @Test
    void anEditedRewardProgramBeginsAChapterOnce() throws IOException {
        Path program = folder.resolve("reward.sh");
        Path run = folder.resolve("run");
        Path recipe = recipe("{command: [sh, reward.sh]}");
        Files.writeString(
                program,
                "while read -r line; do grep -q '\"step\":2' %s && exit 1; echo 1; done"
                        .formatted(run.resolve("ledger.jsonl")));
        Steel.expectFailure("train", recipe, "--dir", run, "--workers", 1, "--set", "train.steps=40");
        Files.writeString(program, "while read -r line; do echo 2; done");

        Steel.ok("train", recipe, "--dir", run, "--resume", "--workers", 1, "--set", "train.steps=40");

        try (StepLedgerReader ledger = StepLedgerReader.open(new DirectoryStore(run), "")) {
            assertThat(ledger.chapters()).hasSize(2);
            Chapter second = ledger.chapters().getLast();
            assertThat(second.differs()).isEqualTo("the reward program has changed");
            assertThat(Steel.metric(run, (int) second.step(), "reward")).isEqualTo(1);
            assertThat(Steel.metric(run, (int) second.step() + 1, "reward")).isEqualTo(2);
        }
    }

    private static void assertMetricsMatchCompletions(Path run) throws IOException {
        List<String> lines = Files.readAllLines(run.resolve("metrics.jsonl"));
        double sum = 0;
        double cutOff = 0;
        for (String line : Files.readAllLines(run.resolve("completions-1.jsonl"))) {
            JsonNode answer = JSON.readTree(line);
            sum += answer.path("reward").asDouble();
            assertThat(answer.path("verdict").asText()).isIn("right", "cut_off");
            cutOff += answer.path("cut_off").asInt();
        }
        JsonNode first = JSON.readTree(lines.get(0));
        assertThat(first.path("reward").asDouble()).isEqualTo(sum / (PROMPTS * COMPLETIONS));
        assertThat(first.path("right").asDouble()).isEqualTo(1);
        assertThat(first.path("cut_off").asDouble()).isPositive().isEqualTo(cutOff / (PROMPTS * COMPLETIONS));
        assertThat(first.path("kl").asDouble()).isZero();
        assertThat(first.path("validation_reward_before").asDouble()).isPositive();
        assertThat(JSON.readTree(lines.get(1)).path("validation_reward").asDouble())
                .isPositive();
    }

    /** {@code RewardProgramTest} has the other ways in which a program fails. */
    @Test
    void aSecondAnswerForTheLastRowFailsTheRunWithTheStepBeforeSaved() throws IOException {
        Files.writeString(folder.resolve("reward.sh"), "while read -r line; do echo 1; done; echo why >&2; echo 42");
        Path run = folder.resolve("run");

        CliRun train = CliRun.of("train", recipe("{command: [sh, reward.sh]}"), "--dir", run, "--workers", 1);

        assertThat(train.exitCode()).isNotZero();
        assertThat(train.err()).contains("'1', and then '42'", "its last output: why");
        assertThat(run.resolve("metrics.jsonl")).content().hasLineCount(STEPS - 1);
        assertThat(run.resolve("checkpoints")).isDirectoryContaining("regex:.*/step-0*" + (STEPS - 1));
    }

    @Test
    void anOpaqueProgramCausesAWarningAndAFloodFailsTheRunWithTheStepBeforeSaved() throws IOException {
        // The sleeping process hides whether the program has finished. Line 31 belongs to step 2.
        Files.writeString(
                folder.resolve("reward.sh"),
                "sleep 900 & cat | while read -r line; do echo >> %1$s; [ $(wc -l < %1$s) -lt 31 ] || yes 42; echo 1; done"
                        .formatted(folder.resolve("lines")));
        Path run = folder.resolve("run");

        CliRun train = CliRun.of("train", recipe("{command: [sh, reward.sh]}"), "--dir", run, "--workers", 1);

        assertThat(train.exitCode()).isNotZero();
        assertThat(train.err())
                .containsOnlyOnce("is started again for each answer")
                .contains("more than one line", "'42'");
        assertThat(run.resolve("events.jsonl")).content().containsOnlyOnce("reward_unconfirmed");
        assertThat(run.resolve("metrics.jsonl")).content().hasLineCount(1);
        assertThat(run.resolve("checkpoints")).isDirectoryContaining("regex:.*/step-0*1");
    }
}
