package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;
import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.recipe.Overrides;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.eval.inference.LanguageModel;
import org.steelworks.eval.inference.ModelDevice;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.recipe.RunRecipes;
import org.steelworks.ops.serve.ReasoningOutput;
import org.steelworks.ops.serve.ScriptedModel;
import org.steelworks.ops.serve.Serving;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.text.chat.ChatMessage;
import org.steelworks.text.chat.ChatRequest;

/** Tests {@code --classes} with runs that train no step. Their random weights never write a class unconstrained. */
class ClassesTest {
    private static final String TURNS = "{% for m in messages %}{{ m.role }}:{{ m.content }}<|im_end|>{% endfor %}";
    private static final List<String> CLASSES = List.of("card", "card_lost", "退款");

    @TempDir
    private Path folder;

    private Path model;

    @BeforeEach
    void writeModel() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
        Files.writeString(
                folder.resolve("classes.csv"), "question,answer\n" + "new,card\ngone,card_lost\n钱,退款\n".repeat(3));
    }

    private Path prepareRun(String name, Path init, String data) throws IOException {
        String text = "{kind: sft, model: {init: " + init + "}, data: {train: [{path: " + name + ".csv}], " + data
                + "}, train: {steps: 1, global_batch: 1, micro_batch: 1, precision: fp32}}";
        Files.writeString(folder.resolve("recipe.yaml"), text);
        Recipe recipe = RunRecipes.reader().read(text, "recipe", folder, Overrides.none());
        Path run = TinyModel.writeRun(folder.resolve(name), 1);
        TuningRun.prepare(recipe.training(), run);
        Files.writeString(run.resolve("recipe.resolved.yaml"), recipe.resolvedYaml());
        return run;
    }

    private Path export(Path run) {
        Path export = Path.of(run + "-export");
        steel("export", run, "--out", export);
        return export;
    }

    private static CliRun steel(Object... arguments) {
        CliRun run = CliRun.of(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run;
    }

    @ParameterizedTest
    @ValueSource(strings = {"qwen-2024", "plain", "model"})
    void shouldAllowTheTokensOfTrainingAndAnswerWithABareClass(String template) throws Exception {
        Files.writeString(
                model.resolve("chat_template.jinja"),
                TURNS + "{% if add_generation_prompt %}assistant:<think>{% endif %}");
        Path run = prepareRun("classes", model, "template: " + template);
        JsonNode labels = JSON.readTree(steel("data", "show", folder.resolve("recipe.yaml"), "--json")
                        .out())
                .path("labels");
        try (LanguageModel loaded = LanguageModel.load(run, null, ModelDevice.cpu(1))) {
            assertThat(loaded.chat()
                            .answerIds(
                                    new ChatRequest(List.of(new ChatMessage("user", "new"))),
                                    new ChatMessage("assistant", "card")))
                    .containsExactly(IntStream.of(JSON.treeToValue(labels, int[].class))
                            .filter(id -> id >= 0)
                            .toArray());
        }

        List<String> answers = CliRun.withInput("Hi\nHi\n", "chat", run, "--classes")
                .out()
                .lines()
                .toList();

        assertThat(answers).hasSize(2).isSubsetOf(CLASSES).containsOnly(answers.get(0));
        try (Serving serving = Serving.start(new Serving.Options(
                List.of(run.toString()),
                null,
                "127.0.0.1",
                0,
                Optional.empty(),
                Optional.empty(),
                ModelDevice.cpu(1),
                1L << 30,
                4,
                16,
                List.of(),
                ReasoningOutput.INLINE,
                null,
                true))) {
            JsonNode greedy = ask(serving, "'n': 1").at("/choices/0");
            assertThat(greedy.at("/message/content").asText()).isEqualTo(answers.get(0));
            assertThat(greedy.path("finish_reason").asText()).isEqualTo("stop");
            assertThat(ask(serving, "'n': 8, 'temperature': 2").findValuesAsText("content"))
                    .hasSize(8)
                    .isSubsetOf(CLASSES);
            assertThat(ask(serving, "'response_format': {'type': 'json_object'}")
                            .at("/error/message")
                            .asText())
                    .contains("without --classes");
        }
    }

    private static JsonNode ask(Serving serving, String fields) throws Exception {
        String body = "{'messages': [{'role': 'user', 'content': 'Hi'}], " + fields + "}";
        HttpRequest request = HttpRequest.newBuilder(URI.create(serving.url() + "/v1/chat/completions"))
                .POST(HttpRequest.BodyPublishers.ofString(body.replace('\'', '"')))
                .build();
        return JSON.readTree(HttpClient.newHttpClient()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body());
    }

    @Test
    void shouldEvaluateAnExportBesideTheBaselineAndReportAnUnseenClass() throws IOException {
        Path export = export(export(prepareRun("classes", model, "")));
        // Any one class is correct for exactly one of these rows.
        Path test = Files.writeString(
                folder.resolve("test.csv"), "text,category\nnew,card\nnew,card_lost\nnew,退款\nnew,loan\n");

        CliRun eval = steel(
                "eval",
                "--model",
                export,
                "--tasks=examples",
                "--data",
                test,
                "--out",
                folder.resolve("scores"),
                "--classes",
                "--baseline",
                folder.resolve("classes.csv"));

        assertThat(eval.out()).contains(" acc 0.2500", "acc_ci_low", "baseline_acc 0.2500");
        assertThat(eval.err())
                .contains("Most confused", "1 class occurs only in the held-out data, in 1 of 4 examples: \"loan\"")
                .doesNotContain("baseline wins");
    }

    @Test
    void shouldNotPassClassesOnToAModelOfFreeText() throws IOException {
        Files.writeString(folder.resolve("free.csv"), "question,answer\nTide?,High.\n");
        Path free = export(prepareRun("free", export(prepareRun("classes", model, "")), ""));

        CliRun chat = CliRun.withInput("Hi\n", "chat", free, "--classes");

        assertThat(chat.exitCode()).isEqualTo(2);
        assertThat(chat.err()).contains("records no classes");
    }

    @Test
    void shouldEvaluatePreferencePairs() throws IOException {
        Path scripted = ScriptedModel.write(
                folder.resolve("scripted"),
                TURNS + "{% if add_generation_prompt %}assistant:{% endif %}",
                Set.of(),
                List.of("ok"));
        Path pairs = Files.writeString(
                folder.resolve("pairs.csv"), "prompt,chosen,rejected\n1,ok,x\n2,ok,never\n3,x,ok\n4,ok,ok\n");

        CliRun eval = steel(
                "eval", "--model", scripted, "--tasks=examples", "--data", pairs, "--out", folder.resolve("scores"));

        assertThat(eval.out()).contains(" acc 0.7500", "chrf", "preference_acc 0.6667");
        assertThat(eval.err()).contains("leaves out 1 of 4 pairs");
    }
}
