package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.serve.ScriptedModel;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.text.chat.FamilyFormat;

class ReasoningCommandsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String OUTPUT = TinyReasoner.REASONING + "</think>\n\nok";

    @TempDir
    private Path folder;

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void shouldStripReasoningFromPredictionAndTargetBeforeMatching(boolean templateOpensTag, boolean specialTags)
            throws IOException {
        Path model = TinyReasoner.write(folder.resolve("model"), templateOpensTag, specialTags);
        Path data = Files.writeString(
                folder.resolve("rows.csv"),
                "question,answer\n1?,ok\n2?,<think>Hm.</think> ok\n3?,Hm.</think>ok\n4?,<think>ok</think>n\n");

        List<JsonNode> samples = eval(model, "examples", data);

        assertThat(samples).extracting(line -> line.path("acc").asInt()).containsExactly(1, 1, 1, 0);
        assertThat(samples.get(0).at("/resps/0/0").asText()).isEqualTo((templateOpensTag ? "" : "<think>") + OUTPUT);
        assertThat(eval(model, "examples", data, "--thinking", "off")
                        .get(0)
                        .at("/resps/0/0")
                        .asText())
                .isEqualTo("ok");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldStripSquareTagsOnlyIfTheyAreTokensOfTheModel(boolean hasTokens) throws IOException {
        Path model = ScriptedModel.write(
                folder.resolve("model"),
                "{% for m in messages %}{{ m.content }}<|im_end|>{% endfor %}",
                Set.of("[THINK]", "[/THINK]"),
                hasTokens ? List.of("[THINK]", "Hm.", "[/THINK]", "ok") : List.of("[THINK]Hm.[/THINK]", "ok"));
        Path data = Files.writeString(
                folder.resolve("rows.csv"),
                "question,answer\n1?,ok\n2?,[THINK]So.[/THINK]ok\n3?,[THINK]Hm.[/THINK]ok\n");

        assertThat(eval(model, "examples", data))
                .extracting(line -> line.path("acc").asInt())
                .isEqualTo(hasTokens ? List.of(1, 1, 1) : List.of(0, 0, 1));
    }

    @Test
    void shouldShowTheReasoningToRewardsButNotToBenchmarks() throws IOException {
        Path model = TinyReasoner.write(folder.resolve("model"), true, false);
        Path data = Files.createDirectory(folder.resolve("data"));
        Files.writeString(data.resolve("test.jsonl"), "{\"question\": \"35+5?\", \"answer\": \"#### 40\"}\n");
        Path reward = Files.writeString(
                folder.resolve("reward.sh"),
                "#!/bin/sh\nwhile read -r line; do case $line in *'(40)'*) echo 1;; *) echo 0;; esac; done\n");
        assertThat(reward.toFile().setExecutable(true)).isTrue();

        assertThat(eval(model, "gsm8k", data).get(0).path("no_answer").asInt()).isOne();
        assertThat(eval(model, "examples", data, "--reward", reward)
                        .get(0)
                        .path("reward")
                        .asInt())
                .isOne();
    }

    @ParameterizedTest
    @CsvSource({"false, true", "true, false"})
    void shouldScoreOnlyTheFinalAnswerWithABuiltInReward(boolean templateOpensTag, boolean specialTags)
            throws IOException {
        String template = "{% for m in messages %}{{ m.content }}<|im_end|>{% endfor %}"
                + "{% if add_generation_prompt %}assistant:" + (templateOpensTag ? "<think>" : "") + "{% endif %}";
        Path model = ScriptedModel.write(
                folder.resolve("model"),
                template,
                specialTags ? Set.of("<think>", "</think>") : Set.of(),
                List.of("<think>", "#### 7?", "</think>", "#### 5"));
        Path data = Files.writeString(folder.resolve("rows.csv"), "question,answer\nDraft?,7\nFinal?,5\n");

        assertThat(eval(model, "examples", data, "--reward", "gsm8k"))
                .extracting(line -> line.path("reward").asInt())
                .containsExactly(0, 1);
        CliRun sampled = CliRun.of(
                "sample",
                "--model",
                model,
                "--prompts",
                data,
                "--out",
                folder.resolve("out"),
                "--greedy",
                "--max-new-tokens",
                9);
        assertThat(sampled.exitCode()).as(sampled.err()).isZero();
        assertThat(folder.resolve("out/right.jsonl"))
                .content()
                .hasLineCount(1)
                .contains("Final?", "\"content\":\"<think>", "#### 7?</think>#### 5");
    }

    @Test
    void shouldScoreAndKeepAnAnswerOfGemma4WhoseChannelAResultHasOpened() throws IOException {
        Path model = ScriptedModel.writeInFormat(
                folder.resolve("model"), "channel.jinja", List.of("#### 7?", "<channel|>", "#### 5", "<turn|>"));
        Files.writeString(
                model.resolve("chat_template.jinja"),
                "{% set enable_thinking = true %}" + FamilyFormat.GEMMA4.template());
        String row = "{'messages': [{'role': 'user', 'content': 'Q'}, {'role': 'assistant', 'tool_calls': [{'function':"
                + " {'name': 'f', 'arguments': {}}}]}, {'role': 'tool', 'content': '6'}], 'answer': '@'}\n";
        Path data = Files.writeString(
                folder.resolve("rows.jsonl"), (row.replace('@', '7') + row.replace('@', '5')).replace('\'', '"'));
        Path out = folder.resolve("out");

        CliRun sampled = CliRun.of("sample", "--model", model, "--prompts", data, "--out", out, "--greedy");

        assertThat(sampled.exitCode()).as(sampled.err()).isZero();
        assertThat(Files.readAllLines(out.resolve("answers.jsonl")))
                .map(line -> JSON.readTree(line).at("/answers/0/reward").asInt())
                .containsExactly(0, 1);
        assertThat(out.resolve("right.jsonl"))
                .content()
                .hasLineCount(1)
                .contains("\"<|channel>thought\\n#### 7?<channel|>#### 5\"");
    }

    @Test
    void shouldStripTheChannelOfGemma4BeforeMatching() throws IOException {
        Path model = ScriptedModel.writeInFormat(
                folder.resolve("model"),
                "channel.jinja",
                List.of("<|channel>", "thought\nHm.", "<channel|>", "ok", "<turn|>"));
        Path data = Files.writeString(folder.resolve("rows.csv"), "question,answer\n1?,ok\n2?,Hm.\n");

        assertThat(eval(model, "examples", data, "--thinking=on"))
                .extracting(line -> line.path("acc").asInt())
                .containsExactly(1, 0);
    }

    @Test
    void shouldTurnThinkingOnAndOff() throws IOException {
        Path model = TinyReasoner.write(folder.resolve("model"), true, false);
        Path plain = TinyModel.write(folder.resolve("plain"));

        assertThat(CliRun.of("generate", "--model", model, "--chat", "--prompt=1?", "--thinking=on")
                        .out())
                .isEqualTo(OUTPUT + "\n");
        assertThat(CliRun.of("generate", "--model", model, "--chat", "--prompt=1?", "--thinking=off")
                        .out())
                .isEqualTo("ok\n");
        assertThat(CliRun.withInput("1?\n", "chat", model, "--thinking=off").out())
                .isEqualTo("ok\n");
        assertThat(CliRun.withInput("1?\n", "chat", plain, "--thinking=on").err())
                .contains("omit --thinking");
        assertThat(CliRun.of("generate", "--model", model, "--prompt=1?", "--thinking=off")
                        .err())
                .contains("use it with --chat");
    }

    @Test
    void shouldWrapTruncatedReasoningInThinkTags() throws IOException {
        Path model = TinyReasoner.write(folder.resolve("model"), true, false);
        Path saved = folder.resolve("chat.jsonl");

        CliRun.withInput("1?\n/save " + saved + "\n", "chat", model, "--max-new-tokens", 3);

        assertThat(JSON.readTree(saved.toFile()).at("/messages/1/content").asText())
                .isEqualTo("<think>\n(1)(2)(3)\n</think>");
    }

    private List<JsonNode> eval(Path model, String task, Path data, Object... options) throws IOException {
        Path out = Files.createTempDirectory(folder, "scores");
        CliRun run = CliRun.of(Stream.concat(
                        Stream.of("eval", "--model", model, "--tasks", task, "--data", data, "--out", out),
                        Stream.of(options))
                .toArray());
        assertThat(run.exitCode()).as(run.err()).isZero();
        try (Stream<Path> files = Files.walk(out)) {
            Path samples = files.filter(file -> file.getFileName().toString().startsWith("samples_"))
                    .findFirst()
                    .orElseThrow();
            return JSON.readerFor(JsonNode.class)
                    .<JsonNode>readValues(Files.readString(samples))
                    .readAll();
        }
    }
}
