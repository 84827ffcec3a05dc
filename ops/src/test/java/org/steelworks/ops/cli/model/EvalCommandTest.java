package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;

class EvalCommandTest {
    @TempDir
    private Path folder;

    private Path model;
    private Path benchmark;

    @BeforeEach
    void prepare() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
        benchmark = folder.resolve("exam");
        Files.createDirectories(benchmark.resolve("test"));
        Files.writeString(
                benchmark.resolve("test/arts.csv"), ",Question,A,B,C,D,Answer\n0,一加一,1,2,3,4,B\n1,水,1,2,3,4,A\n");
    }

    @Test
    void printsScoresAsTextAndJson() throws IOException {
        CliRun text = eval("cmmlu", "--partial");
        CliRun json = eval("cmmlu", "--partial", "--json");

        assertThat(text.exitCode()).as(text.err()).isZero();
        assertThat(text.out()).contains("cmmlu_arts").contains("2 samples").contains("1 of 67 subjects");
        JsonNode node = new ObjectMapper().readTree(json.out());
        double accuracy = node.path("scores").path("cmmlu").path("acc").asDouble(-1);
        assertThat(accuracy).isIn(0.0, 0.5, 1.0);
        assertThat(Path.of(node.path("results").asText())).exists();
    }

    @Test
    void missingSubjectsRequireThePartialOption() {
        assertThat(eval("cmmlu", "--chat").err())
                .contains("66 of 67 subjects of cmmlu are missing")
                .contains("--partial");

        CliRun run = eval("cmmlu", "--chat", "--partial");

        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).contains("cmmlu_chat_arts").contains("no_answer").contains("cut_off");
    }

    @Test
    void rescoresSavedAnswersWithoutTheModel() {
        CliRun first = eval("cmmlu", "--chat", "--partial");

        CliRun again = CliRun.of("eval", "rescore", folder.resolve("out"));

        assertThat(again.exitCode()).as(again.err()).isZero();
        assertThat(again.out()).isEqualTo(first.out());
        assertThat(again.err()).contains("results: ");
        assertThat(CliRun.of("eval", "rescore", benchmark).exitCode()).isEqualTo(4);
    }

    @Test
    void shouldRescoreAnotherSplitUnderItsOwnGroup() throws IOException {
        Files.move(benchmark.resolve("test"), benchmark.resolve("dev"));
        CliRun first = eval("cmmlu", "--chat", "--partial", "--split", "dev");

        assertThat(CliRun.of("eval", "rescore", folder.resolve("out")).out())
                .contains("cmmlu_chat_dev_arts")
                .isEqualTo(first.out());
    }

    @Test
    void allMissingOptionsAreListed() {
        CliRun run = CliRun.of("eval", "--tasks", "cmmlu", "--out", folder);

        assertThat(run.exitCode()).isEqualTo(2);
        assertThat(run.err()).contains("Missing required options: --model, --data");
    }

    @Test
    void unknownTasksAreRejectedByName() {
        CliRun unknown = eval("cmmlu,cmlu");
        assertThat(unknown.exitCode()).isEqualTo(2);
        assertThat(unknown.err())
                .contains("there is no task 'cmlu'; the supported tasks are cmmlu, ceval, mmlu, gsm8k, humaneval, ppl");
        assertThat(eval("cmmlu", "--limit", 0).exitCode()).isEqualTo(2);
    }

    @Test
    void reportsMissingOrInvalidData() throws IOException {
        assertThat(eval("ppl").exitCode()).isEqualTo(4);
        assertThat(eval("cmmlu", "--partial", "--few-shot", 2).err()).contains("dev");
        assertThat(eval("cmmlu", "--partial", "--tokenizer", "/nowhere").exitCode())
                .isEqualTo(4);
        Files.writeString(benchmark.resolve("test/arts.csv"), ",Question,A,B,C,D,Answer\n0,一加一,1,2,3,4,F\n");
        CliRun invalidAnswer = eval("cmmlu", "--partial");
        assertThat(invalidAnswer.exitCode()).isEqualTo(1);
        assertThat(invalidAnswer.err()).contains("arts.csv, line 2: the answer is 'F'");
    }

    @Test
    void incompatibleStylesAreRejected() {
        CliRun run = eval("cmmlu", "--partial", "--style", "lm-eval");
        assertThat(run.exitCode()).as(run.err()).isZero();
        assertThat(run.out()).contains("cmmlu_arts").contains("acc_norm");

        assertThat(eval("cmmlu", "--style", "lmeval").err()).contains("there are original and lm-eval");
        assertThat(eval("cmmlu", "--style", "lm-eval", "--chat").exitCode()).isEqualTo(2);
        assertThat(eval("cmmlu", "--letters", "--chat").err()).contains("by letter probabilities: choose one");
        assertThat(eval("gsm8k", "--style", "lm-eval").err()).contains("the lm-eval style is not available for gsm8k");
        assertThat(eval("mmlu", "--letters").err()).contains("in the style lm-eval only");
    }

    private CliRun eval(String tasks, Object... extraArguments) {
        Object[] arguments = {
            "eval", "--model", model, "--tasks", tasks, "--data", benchmark, "--out", folder.resolve("out")
        };
        Object[] all = java.util.Arrays.copyOf(arguments, arguments.length + extraArguments.length);
        System.arraycopy(extraArguments, 0, all, arguments.length, extraArguments.length);
        return CliRun.of(all);
    }

    @Test
    void rewardProgramScoresCustomExamples() throws IOException {
        Files.createDirectories(benchmark.resolve("examples"));
        Files.writeString(benchmark.resolve("examples/rows.csv"), "question,kind\nOne?,good\nTwo?,bad\n");
        Path program = Files.writeString(
                folder.resolve("reward.sh"),
                "#!/bin/sh\nwhile read -r line; do case $line in *'\"good\"'*) echo 3;; *) echo -1;; esac; done\n");

        assertThat(eval("examples", "--reward", program.toString()).err()).contains("is not an executable file");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        assertThat(eval("examples", "--reward", program.toString()).out()).contains("acc 0.5000", "reward 1.0000");
        Files.writeString(program, "#!/bin/sh\nsleep 100 >/dev/null & cat | while read -r line; do echo 1; done\n");
        assertThat(eval("examples", "--reward", program.toString()).err())
                .containsOnlyOnce("is started again for each answer");
        Files.writeString(program, "#!/bin/sh\necho many\n");
        assertThat(eval("examples", "--reward", program.toString()).err())
                .contains("which is not a number")
                .doesNotContain("RewardFailed");
        Files.writeString(program, "#!/bin/sh\nwhile read -r line; do echo 1; done; echo 2\n");
        assertThat(eval("examples", "--reward", program.toString()).err()).contains("'2' at the end of its input");
        // The failed evaluation has left its scores in the journal.
        Files.writeString(program, "#!/bin/sh\nwhile read -r line; do echo 5; done\n");
        assertThat(eval("examples", "--reward", program.toString()).out()).contains("reward 5.0000");
        assertThat(eval("examples", "--reward", "exakt").err()).contains("there is no reward 'exakt'");
    }
}
