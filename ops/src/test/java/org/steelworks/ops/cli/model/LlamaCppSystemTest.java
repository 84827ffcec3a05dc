package org.steelworks.ops.cli.model;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.steelworks.core.spec.Thinking;
import org.steelworks.data.finetune.example.TemplateRule;
import org.steelworks.data.finetune.example.ThinkingRule;
import org.steelworks.ops.cli.CliRun;
import org.steelworks.ops.cli.Steel;
import org.steelworks.ops.serve.ScriptedModel;
import org.steelworks.ops.testkit.TinyModel;
import org.steelworks.text.tokens.ChatTemplateText;
import org.steelworks.text.tokens.Tokenizer;

/** Exports models as GGUF, serves them with llama.cpp, and checks them. The short form is {@code CheckCommandTest}. */
@Tag("long")
@Timeout(600)
class LlamaCppSystemTest {
    private static final String GEMMA3 = """
            "model_type": "gemma3_text", "num_hidden_layers": 12, "head_dim": 32, "query_pre_attn_scalar": 32,
            "sliding_window": 8, "tie_word_embeddings": true""";

    private static final String GEMMA4 = """
            "model_type": "gemma4_text", "head_dim": 32, "global_head_dim": 64, "sliding_window": 8,
            "hidden_size_per_layer_input": 32, "vocab_size_per_layer_input": 512""";

    /** Like E2B. Layers 4 and 5 have the keys that the last six read. */
    static final String GEMMA4_SHARED = GEMMA4 + """
            , "num_hidden_layers": 12, "num_kv_shared_layers": 6, "use_double_wide_mlp": true,
            "final_logit_softcapping": 5.0, "tie_word_embeddings": true""";

    private static final String QWEN35 = """
            "model_type": "qwen3_5_text", "num_hidden_layers": 8, "head_dim": 32, "linear_num_key_heads": 2,
            "linear_num_value_heads": 4, "linear_key_head_dim": 16, "linear_value_head_dim": 16""";
    private static final String OLMO3 = "\"model_type\": \"olmo3\", \"num_hidden_layers\": 8, \"sliding_window\": 8";
    private static final String LFM2 = """
            "model_type": "lfm2", "num_hidden_layers": 4, "norm_eps": 1e-6, "block_multiple_of": 32,
            "layer_types": ["conv", "full_attention", "conv", "full_attention"]""";

    private static final String LLAMA3_ROPE = """
            "rope_scaling": {"rope_type": "llama3", "factor": 16.0, "low_freq_factor": 1.0, "high_freq_factor": 4.0,
                             "original_max_position_embeddings": 32}""";

    private static final String TEMPLATE_FILE = "chat_template.jinja";

    /** Like Qwen3.5's, its prompt opens a reasoning block or holds an empty one. It does not think by default. */
    private static final String OPENS_BLOCK =
            "{% for m in messages %}<|im_start|>{{ m.role }}\n{% if m.role == 'assistant' and loop.last %}<think>\n"
                    + "{{ m.reasoning_content or '' }}\n</think>\n\n{% endif %}{{ m.content }}<|im_end|>\n{% endfor %}"
                    + "{% if add_generation_prompt %}<|im_start|>assistant\n"
                    + "{{ '<think>\\n' if enable_thinking is defined and enable_thinking else '<think>\\n\\n</think>\\n\\n' }}{% endif %}";

    /** It names the mode in a system message, and thinks by default. */
    private static final String NAMES_MODE =
            "{% if enable_thinking is not defined %}{% set enable_thinking = true %}{% endif %}"
                    + "<|im_start|>system\nMode: {{ '/think' if enable_thinking else '/no_think' }}<|im_end|>\n"
                    + PrintableModel.CHAT_ML;

    /** Like SmolLM3's, it also closes the block if thinking is off. */
    private static final String NAMES_MODE_AND_CLOSES =
            NAMES_MODE + "{{ '<think>\\n\\n</think>\\n' if add_generation_prompt and not enable_thinking }}";

    private static final List<String> ANSWER = List.of("At ", "six.");

    /** The pinned llama.cpp lacks LFM3, and Steel-LLM's variants have no GGUF form. */
    static Stream<String> families() {
        return Stream.of(
                        PrintableModel.LLAMA,
                        "'model_type': 'mistral', 'sliding_window': null",
                        "'model_type': 'qwen2'",
                        "'model_type': 'qwen3', 'head_dim': 32",
                        QWEN35,
                        GEMMA3,
                        GEMMA4 + ", 'num_hidden_layers': 3",
                        "'model_type': 'olmo2'",
                        OLMO3,
                        "'model_type': 'exaone4', 'sliding_window': null, 'tie_word_embeddings': true, " + LLAMA3_ROPE,
                        "'model_type': 'exaone4', 'num_hidden_layers': 64, 'sliding_window': 8, " + LLAMA3_ROPE,
                        "'model_type': 'phi3'",
                        "'model_type': 'phi3', 'partial_rotary_factor': 0.75, 'tie_word_embeddings': true",
                        "'model_type': 'ministral3', 'head_dim': 32, 'rope_parameters': {'rope_type': 'yarn', 'factor': 64.0,"
                                + " 'original_max_position_embeddings': 16, 'rope_theta': 500.0, 'llama_4_scaling_beta': 0.1,"
                                + " 'mscale': 1.0, 'mscale_all_dim': 1.0}",
                        "'model_type': 'granite', 'embedding_multiplier': 3.0, 'residual_multiplier': 0.4, 'attention_multiplier': 0.1, 'logits_scaling': 2.5",
                        "'model_type': 'granitemoehybrid', 'layer_types': ['attention', 'attention'], 'num_local_experts': 0,"
                                + " 'shared_intermediate_size': 96, 'position_embedding_type': 'rope', 'attention_multiplier': 0.1",
                        "'model_type': 'smollm3', 'num_hidden_layers': 4",
                        LFM2)
                .map(keys -> keys.replace('\'', '"'));
    }

    @TempDir
    private Path folder;

    private Path export(Path model, Object... options) throws IOException {
        Path file = Files.createTempDirectory(folder, "gguf").resolve("model.gguf");
        Steel.ok(Stream.concat(Stream.of("export", model, "--format=gguf", "--out", file), Stream.of(options))
                .toArray());
        return file;
    }

    private static JsonNode check(Path model, Path file, String... serverOptions) throws IOException {
        try (LlamaServer server = LlamaServer.start(file, serverOptions)) {
            return CheckCommandTest.check(model, server.url());
        }
    }

    @ParameterizedTest
    @MethodSource("families")
    void shouldPassEveryFamily(String keys) throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), keys, 1);

        JsonNode report = check(model, export(model));

        assertPassed(report);
        assertThat(report.path("requests"))
                .allSatisfy(request -> assertThat(request.path("tokens").asInt())
                        .as(request.toString())
                        .isPositive());
    }

    @Test
    void shouldAcceptQuantizationAndNameOtherWeightsTemplatesAndPenalties() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), PrintableModel.LLAMA, 1);
        Path other = PrintableModel.write(folder.resolve("other"), PrintableModel.LLAMA, 2);
        Path file = export(model, "--dtype=q8_0");

        JsonNode quantized = check(model, file);

        assertThat(quantized.path("causes")).as(quantized.toString()).isEmpty();
        assertThat(quantized.path("bits_per_weight").asDouble()).isBetween(8.5, 9.0);
        assertCause(check(other, file), "weights");
        assertCause(
                check(model, file, "--chat-template", PrintableModel.CHAT_ML.replace("assistant", "companion")),
                "template");
        assertCause(check(model, file, "--repeat-penalty", "1.3"), "sampling");
        assertCause(check(model, file, "--override-kv", "tokenizer.ggml.add_bos_token=bool:true"), "bos");
    }

    @Test
    void shouldComputeActivationsBeyondF16WhichOverflowInAFileOfOnlyThatType() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), PrintableModel.LLAMA, 1, 32_768);
        Path narrow = folder.resolve("narrow.gguf");
        LlamaServer.run("llama-quantize", export(model).toString(), narrow.toString(), "f16", "1");

        assertPassed(check(model, export(model, "--dtype=f16")));
        assertCause(check(model, narrow), "overflow");
    }

    @Test
    void shouldServeTheModelsSamplingDefaults() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), PrintableModel.LLAMA, 1);
        Files.writeString(
                model.resolve("generation_config.json"),
                "{\"do_sample\": true, \"temperature\": 0.5, \"top_k\": 7, \"top_p\": 0.75, \"min_p\": 0, \"repetition_penalty\": 1.25}");

        try (LlamaServer server = LlamaServer.start(export(model))) {
            assertPassed(CheckCommandTest.check(model, server.url()));
            JsonNode defaults = server.get("/props").at("/default_generation_settings/params");
            assertThat(Stream.of("temperature", "top_k", "top_p", "min_p", "repeat_penalty", "repeat_last_n")
                            .map(key -> defaults.required(key).asDouble()))
                    .containsExactly(0.5, 7.0, 0.75, 0.0, 1.25, 1024.0);
        }
    }

    /** This llama.cpp gives full attention to every sixth layer, whatever the file says. */
    @Test
    void shouldFailAPrunedModelWhoseLayersLlamaCppMistakes() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), GEMMA3, 1);
        Path pruned = folder.resolve("pruned");
        Steel.ok("export", model, "--layers=0-2,5-11", "--out", pruned);

        assertCause(check(pruned, export(pruned)), "weights");
    }

    static Stream<Arguments> regularPrunings() {
        return Stream.of(
                Arguments.of(GEMMA3, "3-5,9-11"),
                Arguments.of(GEMMA3, "0-8"),
                Arguments.of(GEMMA3, "5,11"),
                Arguments.of(GEMMA4_SHARED, "0-11"),
                Arguments.of(GEMMA4_SHARED, "1,4-6,9,11"),
                Arguments.of(OLMO3, "2-3,6-7"),
                Arguments.of("""
                        "model_type": "exaone4", "num_hidden_layers": 66, "sliding_window": 8,
                        "sliding_window_pattern": "LG"\
                        """, "2-65"),
                Arguments.of(QWEN35, "1-3,5-7"),
                Arguments.of(LFM2, "1-3"));
    }

    @ParameterizedTest
    @MethodSource("regularPrunings")
    void shouldPassAPruningThatHasAPeriod(String keys, String layers) throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), keys, 1);
        Path pruned = folder.resolve("pruned");
        Steel.ok("export", model, "--layers", layers, "--out", pruned);

        assertPassed(check(pruned, export(model, "--layers", layers)));
    }

    static Stream<Arguments> thinkingModes() {
        List<String> closes = List.of("Hm.", "</think>", "At ", "six.");
        List<String> opens = List.of("<think>", "Hm.", "</think>", "At ", "six.");
        String alwaysOpens = PrintableModel.CHAT_ML.replace("assistant\n", "assistant\n<think>\n");
        return Stream.of(
                Arguments.of(OPENS_BLOCK, Thinking.AUTO, ANSWER),
                Arguments.of(OPENS_BLOCK, Thinking.ON, closes),
                Arguments.of(NAMES_MODE_AND_CLOSES, Thinking.OFF, ANSWER),
                Arguments.of(NAMES_MODE_AND_CLOSES, Thinking.AUTO, opens),
                Arguments.of(NAMES_MODE, Thinking.AUTO, ANSWER),
                Arguments.of(alwaysOpens, Thinking.AUTO, closes),
                Arguments.of(alwaysOpens, Thinking.OFF, ANSWER),
                Arguments.of(alwaysOpens, Thinking.ON, closes));
    }

    @ParameterizedTest
    @MethodSource("thinkingModes")
    void shouldKeepTheThinkingModeAndAnswerInTheContent(String template, Thinking mode, List<String> tokens)
            throws IOException {
        String trained = ThinkingRule.apply(new ChatTemplateText("test", template, Map.of()), mode, "--thinking")
                .text();
        Path model = ScriptedModel.write(folder.resolve("model"), trained, Set.of(), tokens);

        assertAnswers(check(model, export(model)));
    }

    @Test
    void shouldThinkOnlyIfAskedOrWithTheFoldersTemplate() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), PrintableModel.LLAMA, 1);
        Path template = Files.writeString(model.resolve(TEMPLATE_FILE), OPENS_BLOCK);
        Path file = export(model);

        assertPassed(check(model, file));
        assertCause(check(model, file, "--chat-template-file", template.toString()), "thinking");
        try (LlamaServer server = LlamaServer.start(file, "--chat-template-kwargs", "{\"force_thinking\": true}")) {
            assertPassed(CheckCommandTest.check(model, server.url(), "--thinking=on"));
        }
    }

    /** The file's only end token is not one that llama.cpp recognizes by its text. */
    @Test
    void shouldStopAtTheModelsEndTokenAndNameAWrongOne() throws IOException {
        Path model = ScriptedModel.write(
                folder.resolve("model"),
                PrintableModel.CHAT_ML.replace("<|im_end|>", "<done>"),
                Set.of("<done>"),
                List.of("At ", "six.", "<done>", "More ", "text."));
        Path file = export(model);

        assertAnswers(check(model, file));
        assertCause(check(model, file, "--override-kv", "tokenizer.ggml.eot_token_id=int:261"), "stop");
    }

    @ParameterizedTest
    @ValueSource(strings = {"plain", "qwen"})
    void shouldReturnACallInTheFormatsOfFineTuning(String name) throws IOException {
        Path model = ScriptedModel.write(
                folder.resolve("model"),
                PrintableModel.CHAT_ML,
                Set.of(),
                List.of(
                        name.equals("plain") ? " <tool_call>" : "<tool_call>",
                        "\n{\"name\": \"get_weather\", \"arguments\": {\"city\": \"Oslo\"}}\n",
                        "</tool_call>"));
        try (Tokenizer tokenizer = Tokenizer.open(model)) {
            Files.writeString(
                    model.resolve(TEMPLATE_FILE),
                    TemplateRule.forTraining(name, "Be kind.", Optional.of(TemplateRule.plain(tokenizer)))
                            .orElseThrow()
                            .text());
        }

        JsonNode report = check(model, export(model));

        assertPassed(report);
        assertThat(report.path("notes").findValuesAsText("cause"))
                .as(report.toString())
                .doesNotContain("tools", "refusal");
        assertThat(report.path("requests"))
                .filteredOn(request -> request.path("name").asText().equals("tool call"))
                .singleElement()
                .satisfies(request ->
                        assertThat(request.at("/server/tool_calls").toString()).contains("get_weather", "Oslo"));
    }

    @Test
    void shouldShowTheToolsThatWereTrainedWithATemplateThatLacksThem() throws IOException {
        Path model = ScriptedModel.write(
                folder.resolve("model"),
                PrintableModel.CHAT_ML,
                Set.of(),
                List.of(
                        "<tool_call>",
                        "\n{\"name\": \"get_weather\", \"arguments\": {\"city\": \"Oslo\"}}\n",
                        "</tool_call>"));
        String row = """
                {"tools": [{"type": "function", "function": {"name": "f"}}], "messages": [{"role": "user", "content": "N?"},\
                 {"role": "assistant", "tool_calls": [{"function": {"name": "f", "arguments": {"n": "N?"}}}]}]}
                """;
        Path rows = Files.writeString(
                folder.resolve("rows.jsonl"),
                IntStream.range(0, 12).mapToObj(i -> row.replace("N?", i + "?")).collect(Collectors.joining()));
        Path out = folder.resolve("tuned");
        Steel.ok(
                "finetune",
                model,
                "--data",
                rows,
                "--out",
                out,
                "--workers=1",
                "--set=train.steps=1",
                "--set=train.optimizer.lr=1e-9");

        JsonNode report = check(out.resolve("model"), export(out.resolve("run")));

        assertPassed(report);
        assertThat(report.path("same_weights_id").asBoolean()).isTrue();
        assertThat(report.path("requests"))
                .filteredOn(request -> request.path("name").asText().equals("tool call"))
                .singleElement()
                .satisfies(request -> {
                    assertThat(request.path("prompt").asText()).isEqualTo("same");
                    assertThat(request.at("/server/tool_calls").toString()).contains("get_weather", "Oslo");
                });
    }

    @Test
    void shouldTellOllamaUsersThatGemma4sTemplateIsIgnored() throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), GEMMA4 + ", \"num_hidden_layers\": 3", 1);
        Files.writeString(
                model.resolve(TEMPLATE_FILE),
                TemplateRule.forTraining(
                                "model",
                                "Be kind.",
                                Optional.of(new ChatTemplateText("test", PrintableModel.CHAT_ML, Map.of())))
                        .orElseThrow()
                        .text());

        CliRun run = CliRun.of("export", model, "--format=gguf", "--out", folder.resolve("model.gguf"));

        assertThat(run.out() + run.err()).contains("Ollama ignores this family's chat template", "think: false");
        assertThat(folder.resolve("Modelfile"))
                .content()
                .contains("SYSTEM \"\"\"Be kind.\"\"\"")
                .doesNotContain("TEMPLATE");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{{ bos_token }}"})
    void shouldBeginAChatWithBosOnlyIfTheTemplateDoes(String start) throws IOException {
        Path model = PrintableModel.write(folder.resolve("model"), PrintableModel.LLAMA, 1);
        TinyModel.addBos(model);
        Files.writeString(model.resolve(TEMPLATE_FILE), start + PrintableModel.CHAT_ML);

        assertPassed(check(model, export(model)));
    }

    private static void assertPassed(JsonNode report) {
        assertThat(report.path("causes")).as(report.toString()).isEmpty();
    }

    /** A scripted model gives its answer to any prompt, so the prompts are compared too. */
    private static void assertAnswers(JsonNode report) {
        assertPassed(report);
        JsonNode chat = report.at("/requests/0");
        assertThat(chat.path("prompt").asText()).as(chat.toString()).isEqualTo("same");
        assertThat(chat.at("/server/content").asText()).as(chat.toString()).isEqualTo("At six.");
    }

    private static void assertCause(JsonNode report, String cause) {
        assertThat(report.path("causes").findValuesAsText("cause"))
                .as(report.toString())
                .containsExactly(cause);
    }
}
