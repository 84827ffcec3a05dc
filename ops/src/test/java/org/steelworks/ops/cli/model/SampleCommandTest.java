package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.management.ThreadMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.steelworks.core.spec.ObjectiveSpec;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.eval.result.ResultFiles;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.finetune.PromptConsistencyTest;
import org.steelworks.ops.run.finetune.SamplePrompts;
import org.steelworks.ops.serve.ScriptedModel;
import org.steelworks.ops.testkit.TinyModel;

class SampleCommandTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String TEMPLATE = "{% if tools %}{{ tools | tojson }}{% endif %}"
            + "{% for m in messages %}{{ m.role }}:{{ m.content }}<|im_end|>{% endfor %}"
            + "{% if add_generation_prompt %}assistant:{% endif %}";

    private static final String ROW_WITH_CONTEXT =
            "{'system': 'S', 'history': [['H', 'I']], 'prompt': 'Q', 'answer': 'ok', 'tools': [{'name': 'f'}]}";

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

    private void writeInputs(String reward, String... rows) throws IOException {
        ScriptedModel.write(folder.resolve("model"), TEMPLATE, Set.of(), List.of("Fine", "!!"));
        Files.writeString(
                folder.resolve("prompts.jsonl"), String.join("\n", rows).replace('\'', '"'));
        Files.writeString(folder.resolve("reward.sh"), reward);
    }

    @Test
    void shouldWarnAboutAFileWithoutPrompts() throws IOException {
        writeInputs("");

        assertThat(sample(1).err()).contains("warning: --prompts has no prompts");
    }

    @Test
    void shouldLeaveOutCorrectAnswersThatWereCutOff() throws IOException {
        writeInputs("while read -r l; do echo 1; done", "{'prompt': 'a'}");

        assertThat(sample(1).err()).contains("2 of 2 answers were cut off", "the 2 right ones");
        assertThat(folder.resolve("out/answers.jsonl")).content().contains("\"reward\":1.0,\"cut_off\":true");
        assertThat(folder.resolve("out/right.jsonl")).isEmptyFile();
    }

    @Test
    void shouldReadNamedColumnsAndNotResumeWithOthers() throws IOException {
        writeInputs("", "{'de': 'eins', 'fr': 'un', 'n': 1}");
        Function<String, CliRun> sample = column -> CliRun.of(
                "sample",
                folder.resolve("model"),
                "--prompts",
                folder.resolve("prompts.jsonl"),
                "--out",
                folder.resolve("out"),
                "--answer=n",
                "--prompt=" + column);

        assertThat(sample.apply("de").err()).contains("de as prompt", "not used: fr");
        assertThat(sample.apply("fr").err()).contains("use the same options to resume");
    }

    @Test
    void shouldFailIfTheProgramAnswersAgainAtItsEnd() throws IOException {
        writeInputs("while read -r l; do echo 1; done; echo 7", "{'prompt': 'a'}");

        CliRun failed = sample(6);

        assertThat(failed.exitCode()).isEqualTo(1);
        assertThat(failed.err()).contains("'7' at the end of its input");
    }

    @Test
    void shouldKeepTheWholeConversationOfACorrectAnswer() throws IOException {
        writeInputs("while read -r l; do echo 1; done", ROW_WITH_CONTEXT);

        assertThat(sample(6).err()).contains("system as system prompt");
        assertThat(folder.resolve("out/right.jsonl"))
                .hasContent(("{'messages':[{'role':'system','content':'S'},{'role':'user','content':'H'},"
                                + "{'role':'assistant','content':'I'},{'role':'user','content':'Q'},"
                                + "{'role':'assistant','content':'Fine!!'}],'tools':[{'name':'f'}]}")
                        .replace('\'', '"'));
    }

    static Stream<Arguments> templatesAndRows() {
        String turns = "{'messages': [{'role': 'user', 'content': 'H<|im_end|>'},"
                + " {'role': 'assistant', 'content': 'I', 'reasoning_content': 'R'},"
                + " {'role': 'user', 'content': 'Q'}], 'answer': 'ok'}";
        return Stream.of(true, false)
                .flatMap(hasTemplate -> Stream.of(ROW_WITH_CONTEXT, turns).map(row -> Arguments.of(hasTemplate, row)));
    }

    @ParameterizedTest
    @MethodSource("templatesAndRows")
    void shouldUseThePromptOfGrpoAndEvaluation(boolean hasTemplate, String row) throws IOException {
        Path model = folder.resolve("model");
        Path prompts = Files.writeString(folder.resolve("prompts.jsonl"), row.replace('\'', '"'));
        TinyModel.write(model);
        if (hasTemplate) {
            Files.writeString(model.resolve("chat_template.jinja"), TEMPLATE);
        }
        Path recipe = Files.writeString(
                folder.resolve("grpo.yaml"),
                "{kind: grpo, model: {init: model}, data: {train: [{path: prompts.jsonl}]}, train: {steps: 1, global_batch: 1, micro_batch: 1},"
                        + " grpo: {prompt_tokens: 250, new_tokens: 6, reward: {command: [cat]}}}");
        CliRun shown = CliRun.of("data", "show", recipe, "--json");
        assertThat(shown.exitCode()).as(shown.err()).isZero();
        JsonNode grpoIds = JSON.readTree(shown.out()).path("ids");

        Path scores = folder.resolve("scores");
        CliRun eval = CliRun.of("eval", "--model", model, "--tasks", "examples", "--data", prompts, "--out", scores);
        assertThat(eval.exitCode()).as(eval.err()).isZero();
        assertThat(ResultFiles.newest(scores).read().findPath("first_prompt_ids"))
                .isEqualTo(grpoIds);
        ObjectiveSpec.Grpo reward = PromptConsistencyTest.read(recipe, List.of())
                .training()
                .objective()
                .grpo();
        try (LanguageModel loaded = LanguageModel.load(model, null, ModelDevice.cpu(1))) {
            assertThat(SamplePrompts.read(prompts, Map.of(), reward)
                            .rows()
                            .get(0)
                            .ids(loaded.chat()))
                    .isEqualTo(JSON.treeToValue(grpoIds, int[].class));
        }
    }

    @Test
    void shouldWarnOnceAboutRepliesThatCannotBeConfirmed() throws IOException {
        writeInputs(
                "sleep 100 >/dev/null & cat | while read -r l; do echo 1; done", "{'prompt': 'a'}", "{'prompt': 'b'}");

        CliRun sample = sample(6);

        assertThat(sample.exitCode()).as(sample.err()).isZero();
        assertThat(sample.err()).containsOnlyOnce("is started again for each answer");
    }

    @Test
    void shouldCopyPipedPromptsInBoundedMemory() throws IOException {
        int size = 32 << 20;
        Path source = Files.write(folder.resolve("source"), new byte[size]);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();

        Path copy = SampleCommand.copyOfPipe(source);

        // The margin is for class loading.
        assertThat(threads.getCurrentThreadAllocatedBytes() - before).isLessThan(size / 2);
        assertThat(copy).hasSize(size);
    }

    @Test
    void shouldCompleteTheAnswersOfAnEarlierReleaseInItsOwnWay() throws IOException {
        writeInputs(
                "while read -r l; do case $l in *cut_off*) echo 0;; *) echo 1;; esac; done",
                "{'system': 'S', 'prompt': 'a'}",
                "{'system': 'S', 'prompt': 'b'}");
        assertThat(sample(1).exitCode()).isZero();
        String answer = "{\"completion\":\"Fine\",\"verdict\":\"right\",\"reward\":1.0}";
        String line = "{\"row\":%d,\"prompt\":\"%s\",\"answers\":[" + answer + "," + answer + "]}\n";
        Path answers = Files.writeString(folder.resolve("out/answers.jsonl"), line.formatted(0, "a"));

        assertThat(sample(1).err()).contains("an earlier release began this folder");

        assertThat(answers).hasContent(line.formatted(0, "a") + line.formatted(1, "b"));
        assertThat(folder.resolve("out/right.jsonl")).content().hasLineCount(2).doesNotContain("system");
    }

    @Test
    void shouldKeepCorrectAnswersAndResume() throws IOException {
        ScriptedModel.write(folder.resolve("model"), TEMPLATE, Set.of(), List.of("Fine", "!!"));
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
