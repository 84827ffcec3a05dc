package org.steelworks.ops.cli.finetune;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.checkpoint.huggingface.ModelImport;
import org.steelworks.core.io.Disk;
import org.steelworks.core.recipe.Recipe;
import org.steelworks.core.spec.ModelSource;
import org.steelworks.eval.inference.ModelConventions;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.TinyLora;
import org.steelworks.ops.run.finetune.InitialWeights;
import org.steelworks.ops.run.finetune.RolloutEnds;
import org.steelworks.ops.run.finetune.TuningRun;
import org.steelworks.ops.run.start.RunTokenizer;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.text.chat.FamilyFormat;
import org.steelworks.text.tokens.Tokenizer;

/** Follows a model's conventions through inference, exports and further runs. The runs train no steps. */
class ModelConventionsTest {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final int IM_END = 261;
    private static final int CONFIG_END = 502;

    /** Thinks by default, and ends an answer with the token that is formatted into it. */
    private static final String TEMPLATE = "{%% for m in messages %%}<|im_start|>{{ m.role }}: {{ m.content }}%s"
            + "{%% endfor %%}{%% if add_generation_prompt %%}<|im_start|>assistant: "
            + "{%% if enable_thinking is defined and not enable_thinking %%}{%% else %%}<think>{%% endif %%}{%% endif %%}";

    @TempDir
    private Path folder;

    private Path model;
    private int folders;

    @BeforeEach
    void writeFixtures() throws IOException {
        model = TinyModel.write(folder.resolve("model"));
        Files.writeString(folder.resolve("sft.jsonl"), "{\"instruction\": \"Tide?\", \"output\": \"High.\"}\n");
        Files.writeString(
                folder.resolve("dpo.jsonl"), "{\"prompt\": \"Tide?\", \"chosen\": \"High.\", \"rejected\": \"No.\"}\n");
        Files.writeString(folder.resolve("grpo.jsonl"), "{\"prompt\": \"Tide?\", \"answer\": \"4\"}\n");
    }

    @Test
    void anEndTokenThatIsNotSpecialIsNoPartOfTheAnswer() throws IOException {
        // All logits are equal, so the greedy token is 0, the byte 0.
        zeroWeights(model);
        Path scores = newFolder();
        Object[] eval = {
            "eval", "--model", model, "--tasks", "examples", "--data", folder.resolve("sft.jsonl"), "--out", scores
        };
        steel(eval);
        assertThat(generate("--stop-id", 0)).isEqualTo("\0\n");
        Files.writeString(model.resolve("generation_config.json"), "{\"eos_token_id\": 0}");

        assertThat(generate()).isEqualTo("\n");
        assertThat(generate("--chat")).isEqualTo("\n");
        assertThat(generate("--ignore-eos")).isEqualTo("\0\0\n");
        JsonNode result = JSON.readTree(generate("--chat", "--json"));
        assertThat(result.path("ids")).hasToString("[0]");
        assertThat(result.path("text").textValue()).isEmpty();

        Path sampled = newFolder();
        steel(
                "sample",
                "--model",
                model,
                "--prompts",
                folder.resolve("grpo.jsonl"),
                "--greedy",
                "--completions",
                1,
                "--out",
                sampled);
        assertThat(sampled.resolve("answers.jsonl"))
                .content()
                .contains("\"answers\"")
                .doesNotContain("\\u0000");

        // The answers of the earlier evaluation are not reused.
        steel(eval);
        try (Stream<Path> files = Files.walk(scores)) {
            assertThat(files.filter(file -> file.getFileName().toString().startsWith("samples_")))
                    .anySatisfy(file -> assertThat(file).content().contains("\"resps\":[[\"\"]]"));
        }
    }

    @Test
    void anAddedEndTokenThatIsNotSpecialStopsOllamaAndRollouts() throws IOException {
        ObjectNode config = (ObjectNode) json(model, "tokenizer_config.json");
        config.put("eos_token", "<|endoftext|>")
                .withObject("/added_tokens_decoder/" + IM_END)
                .put("special", false);
        Files.writeString(model.resolve("tokenizer_config.json"), config.toString());
        assertThat(PromptConsistencyTest.inferencePrompt(model)).endsWith("<|im_end|>\n<|im_start|>assistant\n");
        Path run = run("sft", model, "");

        Path gguf = export(run, "--format", "gguf");
        Path grpo = run("grpo", run, "");

        assertThat(gguf.resolveSibling("Modelfile")).content().contains("PARAMETER stop \"<|im_end|>\"\n");
        assertThat(ids(json(grpo, "examples/rows.json").path("listedEnds"))).contains(IM_END);
    }

    @Test
    void samplingSettingsAreNotInvented() throws IOException {
        Files.writeString(folder.resolve("tokens.txt"), "lighthouse\n");
        Path lora = TinyLora.writeRun(newFolder(), model, 1);
        Files.writeString(lora.resolve("recipe.resolved.yaml"), "model: {init: " + model + "}");
        Path adapter = export(lora, "--adapter");
        Files.delete(adapter.resolve("generation_config.json"));
        Path tuned = run("sft", model, "");
        Path second = run("sft", tuned, "");

        assertThat(List.of(
                        export(model),
                        export(model, "--layers", "0,2"),
                        export(model, "--average-with", model),
                        export(model, "--add-tokens", folder.resolve("tokens.txt")),
                        export(adapter),
                        export(lora),
                        export(second),
                        second.resolve("start"),
                        run("sft", adapter, "").resolve("start")))
                .allSatisfy(
                        made -> assertThat(json(made, "generation_config.json").fieldNames())
                                .toIterable()
                                .isNotEmpty()
                                .allMatch(key -> key.endsWith("_token_id")));
    }

    @Test
    void pretrainingHasSteelLlmsSettingsOnlyIfItBeganWithRandomWeights() throws IOException {
        Path run = TinyModel.writeRun(newFolder(), 1);
        RunTokenizer.copy(model, run);
        assertThat(json(export(run), "generation_config.json").path("top_p").asDouble())
                .isEqualTo(0.8);

        Files.writeString(model.resolve("generation_config.json"), "{\"top_p\": 0.25}");
        InitialWeights.copyWeights(new ModelSource(null, ModelImport.readSpec(model), model.toString(), null), run);

        JsonNode continued = json(export(run), "generation_config.json");
        assertThat(continued.path("top_p").asDouble()).isEqualTo(0.25);
        assertThat(continued.has("repetition_penalty")).isFalse();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aMeanHasTheChatFormatAndTheEndTokensOfItsParts(boolean isBaseFirst) throws IOException {
        Path chat = TinyModel.write(newFolder());
        Files.writeString(chat.resolve("chat_template.jinja"), TEMPLATE.formatted("{{ eos_token }}"));
        Path config = chat.resolve("tokenizer_config.json");
        Files.writeString(
                config,
                ((ObjectNode) JSON.readTree(config.toFile()))
                        .put("eos_token", "<|endoftext|>")
                        .toString());
        Files.writeString(chat.resolve("generation_config.json"), "{\"eos_token_id\": [9]}");
        Files.writeString(model.resolve("generation_config.json"), "{\"eos_token_id\": [8]}");

        Path mean = export(isBaseFirst ? model : chat, "--average-with", isBaseFirst ? chat : model);

        assertThat(PromptConsistencyTest.inferencePrompt(mean))
                .isEqualTo("<|im_start|>user: Tide?<|endoftext|><|im_start|>assistant: <think>");
        assertThat(ends(mean)).containsExactlyInAnyOrder(8, 9, 259, IM_END);
    }

    @Test
    void aMeanPrefersTheTrainedTemplateAndNamesTheOther() throws IOException {
        Files.writeString(model.resolve("chat_template.jinja"), TEMPLATE.formatted("<|endoftext|>"));
        Path run = run("sft", model, "template: qwen, system: Heron");
        Path mean = newFolder();

        CliRun export = CliRun.of("export", model, "--average-with", run, "--out", mean);

        assertThat(export.err()).contains("have different chat templates. The mean has that of " + run);
        assertThat(PromptConsistencyTest.inferencePrompt(mean)).isEqualTo(PromptConsistencyTest.chatMl("Heron"));
        assertThat(ends(mean)).contains(259, IM_END);
    }

    @ParameterizedTest
    @ValueSource(strings = {"sft", "dpo", "grpo"})
    void conventionsSurviveEveryBorder(String kind) throws IOException {
        Files.writeString(model.resolve("chat_template.jinja"), TEMPLATE.formatted("<|endoftext|>"));
        Files.writeString(model.resolve("generation_config.json"), "{\"top_k\": 7, \"eos_token_id\": 9}");
        String trained = "system: Heron, thinking: off";
        Path run = run("sft", model, trained);
        Path lora = prepare(TinyLora.writeRun(newFolder(), model, 1), "sft", model, trained);
        Path adapter = export(lora, "--adapter");
        String prompt =
                "<|im_start|>system: Heron<|endoftext|><|im_start|>user: Tide?<|endoftext|><|im_start|>assistant: ";

        for (Path start : List.of(run, export(run), lora, adapter, export(adapter))) {
            Path next = run(kind, start, "");
            for (Path made : List.of(start, next.resolve("start"), next)) {
                assertThat(PromptConsistencyTest.inferencePrompt(made))
                        .as("%s from %s", made, start)
                        .isEqualTo(prompt);
                assertThat(ends(made)).containsExactlyInAnyOrder(IM_END, 259, 9);
                assertThat(ModelConventions.read(made, null)
                                .forExport()
                                .generationConfig()
                                .path("top_k")
                                .asInt())
                        .isEqualTo(7);
            }
        }
    }

    @Test
    void aStepHasTheConventionsOfItsRunEvenWithoutACheckpoint() throws IOException {
        Files.writeString(model.resolve("chat_template.jinja"), TEMPLATE.formatted("<|endoftext|>"));
        Path run = run("sft", model, "system: Heron, thinking: off");
        Path step = Path.of(run + "@1");
        Disk.delete(run.resolve("checkpoints"));

        assertThat(ends(step)).containsExactlyInAnyOrder(IM_END, 259, CONFIG_END);
        assertThat(ModelConventions.read(step, null).template().orElseThrow().text())
                .contains("Heron", "set enable_thinking = false");
    }

    @Test
    void aStudentAndTheCopyOfItsTeacherKeepTheTrainedEndToken() throws IOException {
        Files.writeString(model.resolve("chat_template.jinja"), TEMPLATE.formatted("<|endoftext|>"));
        Path run = run("sft", model, "system: Heron, thinking: off");

        for (Path start : List.of(run, export(run))) {
            Path student = TinyModel.writeRun(newFolder(), 1);
            Recipe recipe = PromptConsistencyTest.read(recipe("sft", start, ""), List.of("distill.teacher=" + start));
            TuningRun.prepare(recipe.training(), student);
            Path teacher = Files.createDirectory(newFolder());
            InitialWeights.copyWeights(
                    new ModelSource(null, ModelImport.readSpec(model), start.toString(), null), teacher);

            assertThat(PromptConsistencyTest.inferencePrompt(student))
                    .isEqualTo(PromptConsistencyTest.inferencePrompt(run));
            assertThat(ids(json(student, "examples/rows.json").path("stopIds")))
                    .containsExactly(259, IM_END, CONFIG_END);
            assertThat(ModelConventions.read(teacher.resolve("start"), null).listedEnds())
                    .contains(259, CONFIG_END);
        }
    }

    @Test
    void bothEndTokensOfGemma4StopRolloutsAndAreListedInAnExport() throws IOException {
        FamilyFormat.GEMMA4.addTo(model);
        List<Integer> both;
        try (Tokenizer tokenizer = Tokenizer.open(model)) {
            both = IntStream.of(tokenizer.encode("<turn|><|tool_response>"))
                    .boxed()
                    .toList();
        }
        Path exported = export(run("sft", model, "thinking: off"));

        assertThat(both).hasSize(2);
        assertThat(ends(model)).containsAll(both);
        assertThat(ids(json(exported, "generation_config.json").path("eos_token_id")))
                .containsAll(both);
        Path grpo = run("grpo", model, "thinking: on");
        assertThat(RolloutEnds.implied(grpo.resolve("start"))).contains(both.get(0));
        assertThat(ids(json(grpo, "examples/rows.json").path("listedEnds"))).contains(both.get(1));
    }

    @Test
    void anEarlierEndOfTurnSurvivesAChangeOfTemplate() throws IOException {
        Files.writeString(model.resolve("chat_template.jinja"), TEMPLATE.formatted("<|endoftext|>"));
        Path run = run("sft", model, "thinking: off");

        for (Path start : List.of(run, export(run))) {
            assertThat(ends(run("sft", start, "template: qwen"))).containsExactlyInAnyOrder(IM_END, 259, CONFIG_END);
        }
    }

    @Test
    void aChainOfRunsKeepsTheKeysAndFilesOfItsFirstModel() throws IOException {
        ObjectNode config = (ObjectNode) json(model, "config.json");
        Files.writeString(model.resolve("config.json"), config.put("ignored", 7).toString());
        Files.writeString(model.resolve("tokenizer.model.v3"), "pieces");

        Path last = run("grpo", run("sft", model, "template: plain"), "template: plain");

        Path out = export(last);
        assertThat(json(out, "config.json").path("ignored").asInt()).isEqualTo(7);
        assertThat(out.resolve("tokenizer.model.v3")).hasContent("pieces");
    }

    @Test
    void finetuneKeepsATrainedSystemMessage() throws IOException {
        Path run = run("sft", model, "system: You are Heron and you know the tides");
        Path rows = Files.write(
                folder.resolve("rows.jsonl"),
                IntStream.range(0, 400)
                        .mapToObj(day -> "{\"question\": \"Day " + day + "?\", \"answer\": \"At " + day + ".\"}")
                        .toList());

        CliRun plan = CliRun.of("finetune", export(run), "--data", rows, "--out", newFolder(), "--dry-run");

        assertThat(plan.out() + plan.err()).contains("You are Heron").doesNotContain("made empty");
    }

    private String generate(Object... options) {
        return steel(Stream.concat(
                        Stream.of("generate", "--model", model, "--prompt", "Tide?", "--max-new-tokens", 2),
                        Stream.of(options))
                .toArray());
    }

    private static void zeroWeights(Path model) throws IOException {
        Path file = model.resolve("model.safetensors");
        byte[] bytes = Files.readAllBytes(file);
        int header = (int) ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getLong();
        Arrays.fill(bytes, Long.BYTES + header, bytes.length, (byte) 0);
        Files.write(file, bytes);
    }

    private static Set<Integer> ends(Path model) throws IOException {
        ModelConventions conventions = ModelConventions.read(model, null);
        try (Tokenizer tokenizer = Tokenizer.open(conventions.tokenizer().orElseThrow())) {
            return conventions.endTokens(tokenizer);
        }
    }

    private Path recipe(String kind, Path init, String data) throws IOException {
        return Files.writeString(
                folder.resolve(kind + ".yaml"),
                "{kind: %s, model: {init: %s}, data: {train: [{path: %1$s.jsonl}], %s}, %s train: {steps: 1, global_batch: 1, micro_batch: 1, precision: fp32}}"
                        .formatted(
                                kind,
                                init,
                                data,
                                switch (kind) {
                                    case "grpo" -> "grpo: {prompt_tokens: 99, new_tokens: 9},";
                                    case "dpo" -> "dpo: {keep_reference: false},";
                                    default -> "";
                                }));
    }

    private Path run(String kind, Path init, String data) throws IOException {
        return prepare(TinyModel.writeRun(newFolder(), 1), kind, init, data);
    }

    private Path prepare(Path run, String kind, Path init, String data) throws IOException {
        Recipe recipe = PromptConsistencyTest.read(recipe(kind, init, data), List.of());
        TuningRun.prepare(recipe.training(), run);
        Files.writeString(run.resolve("recipe.resolved.yaml"), recipe.resolvedYaml());
        return run;
    }

    private Path export(Object... arguments) {
        Path out = newFolder().resolve("export");
        steel(Stream.concat(Stream.of("export", "--out", out), Stream.of(arguments))
                .toArray());
        return out;
    }

    private Path newFolder() {
        return folder.resolve("folder" + folders++);
    }

    private static List<Integer> ids(JsonNode array) {
        List<Integer> ids = new ArrayList<>();
        array.forEach(id -> ids.add(id.asInt()));
        return ids;
    }

    private static JsonNode json(Path model, String file) throws IOException {
        return JSON.readTree(model.resolve(file).toFile());
    }

    private static String steel(Object... arguments) {
        CliRun run = CliRun.of(arguments);
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }
}
