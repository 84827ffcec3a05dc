package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.testkit.TinyModel;

class SampleCommandTest {
    @TempDir
    private Path folder;

    private CliRun sample(int newTokens) {
        return CliRun.of(
                "sample",
                "--model",
                folder.resolve("model"),
                "--prompts",
                folder.resolve("prompts.jsonl"),
                "--out",
                folder.resolve("out"),
                "--completions",
                2,
                "--max-new-tokens",
                newTokens,
                "--temperature",
                1,
                "--reward-command",
                "sh",
                folder.resolve("reward.sh"));
    }

    @Test
    void shouldReportInvalidRewardOutputAndInvalidRows() throws IOException {
        TinyModel.write(folder.resolve("model"));
        Files.writeString(folder.resolve("prompts.jsonl"), "{\"Question\": \"a\"}\n");
        Files.writeString(folder.resolve("reward.sh"), "while read -r l; do echo yes; done");

        CliRun failed = sample(2);

        assertThat(failed.exitCode()).isEqualTo(1);
        assertThat(failed.err()).contains("yes").doesNotContain("unexpected error", "org.steelworks");
        Files.writeString(folder.resolve("prompts.jsonl"), "\n{\"text\": \"a\"}\n");
        assertThat(sample(2).err()).contains("prompts.jsonl, line 2: the record has no conversation");
    }

    @Test
    void shouldKeepCorrectAnswersAndResume() throws IOException {
        TinyModel.write(folder.resolve("model"));
        Files.write(
                folder.resolve("prompts.jsonl"),
                List.of("{\"prompt\": \"a\", \"answer\": 1}", "{\"prompt\": \"b\", \"answer\": 0}"));
        // every answer to the first prompt counts as correct
        Files.writeString(
                folder.resolve("reward.sh"),
                "while read -r l; do case $l in *'\"answer\":1'*) echo 1;; *) echo 0;; esac; done");
        Path answers = folder.resolve("out/answers.jsonl");
        Path correctAnswers = folder.resolve("out/right.jsonl");

        CliRun firstRun = sample(6);
        assertThat(firstRun.exitCode()).as(firstRun.err()).isZero();
        List<String> lines = Files.readAllLines(answers);
        assertThat(lines).hasSize(2);
        assertThat(correctAnswers)
                .content()
                .contains("{\"messages\":[{\"role\":\"user\",\"content\":\"a\"}")
                .doesNotContain("\"b\"");

        Files.writeString(answers, lines.get(0) + "\n" + lines.get(1).substring(0, 20));
        assertThat(sample(6).err()).contains("prompt 2/2").doesNotContain("prompt 1/2");
        assertThat(Files.readAllLines(answers)).isEqualTo(lines);

        CliRun differentOptions = sample(7);
        assertThat(differentOptions.exitCode()).isEqualTo(2);
        assertThat(differentOptions.err()).contains("use the same options to resume, or choose another folder");
    }
}
