package org.steelworks.checkpoint.huggingface;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.steelworks.core.json.Mappers;
import org.steelworks.core.recipe.ModelConfigReader;
import org.steelworks.core.spec.ModelSpec;
import org.steelworks.core.tensor.DType;

/** The expectations were observed with AutoTokenizer of transformers 4.57.6 and 5.27.1, beside the tokenizers library. */
class AutoTokenizerRuleTest {
    private static final String GPT2 =
            "{'normalizer': null, 'pre_tokenizer': {'type': 'ByteLevel'}, 'model': {'vocab': {'a': 0}}}";
    private static final String LLAMA2 =
            "{'normalizer': {'normalizers': [{'type': 'Prepend'}]}, 'post_processor': {'single': [{'SpecialToken': {}}]}}";
    private static final String MISTRAL = "{'pre_tokenizer': {'type': 'Metaspace'}, 'post_processor': null}";
    private static final String LLAMA_CLASS = "{'tokenizer_class': 'LlamaTokenizer'}";

    @TempDir
    Path folder;

    private AutoTokenizerRule rule(String definition, String config) throws IOException {
        Files.writeString(folder.resolve("tokenizer.json"), definition.replace('\'', '"'));
        Files.writeString(folder.resolve("tokenizer_config.json"), config.replace('\'', '"'));
        return TokenizerFiles.autoTokenizer(folder);
    }

    private static ModelSpec model(String type) {
        return ModelConfigReader.read("{\"model_type\": \"" + type + "\", \"num_hidden_layers\": 1}", "config.json");
    }

    private JsonNode exportedConfig() throws IOException {
        return Mappers.JSON.readTree(TokenizerFiles.forModel(folder, Optional.empty(), model("llama"), null)
                .get("tokenizer_config.json"));
    }

    @Test
    void aQwen2ModelWithAnotherTokenizerSaysHowToLoadIt() throws IOException {
        AutoTokenizerRule rule = rule(GPT2, "{'tokenizer_class': 'GPT2Tokenizer'}");
        assertThat(rule.caveat(model("qwen3"))).isEmpty();
        assertThat(rule.caveat(model("llama"))).isEmpty();
        assertThat(new ModelCard("tiny", List.of(), List.of()).text(model("qwen2"), false, DType.F32, rule))
                .contains("tokenizer = PreTrainedTokenizerFast.from_pretrained", "as Qwen does");
    }

    @Test
    void theModelTypeDecidesWhetherTheClassReplacesTheSplit() throws IOException {
        AutoTokenizerRule rule =
                rule("{'pre_tokenizer': {'type': 'Sequence'}}", "{'tokenizer_class': 'GPT2Tokenizer'}");
        for (String type : List.of("granite", "granitemoehybrid", "olmo2", "olmo3", "phi3", "ministral3", "mistral")) {
            assertThat(rule.caveat(type)).as(type).isEmpty();
            assertThat(exportedClass(rule, type)).as(type).isEqualTo("GPT2Tokenizer");
        }
        for (String type : List.of("llama", "qwen3", "smollm3", "lfm2", "gemma3_text", "steel", "")) {
            assertThat(rule.caveat(type)).as(type).isEmpty();
            assertThat(exportedClass(rule, type)).as(type).isEqualTo("PreTrainedTokenizerFast");
        }
        assertThat(exportedClass(rule, "qwen2")).isEqualTo("GPT2Tokenizer");
        ModelSpec qwen35 = ModelConfigReader.read("{\"model_type\": \"qwen3_5_text\"}", "config.json");
        assertThat(rule.caveat(qwen35, true)).get().asString().contains("as Qwen3.5 does");
        assertThat(exportedClass(rule(GPT2, "{'tokenizer_class': 'GemmaTokenizer'}"), "gemma3_text"))
                .isEqualTo("PreTrainedTokenizerFast");
        assertThat(rule(LLAMA2, LLAMA_CLASS).caveat("phi3")).isEmpty();
    }

    @Test
    void aQwen35TokenizerKeepsItsSplitWithoutTheMultimodalModel() throws IOException {
        ObjectNode definition = Mappers.JSON.createObjectNode();
        definition.putObject("normalizer").put("type", "NFC");
        ArrayNode steps = definition.putObject("pre_tokenizer").putArray("pretokenizers");
        steps.addObject()
                .putObject("pattern")
                .put(
                        "Regex",
                        "(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\\r\\n\\p{L}\\p{N}]?[\\p{L}\\p{M}]+|\\p{N}"
                                + "| ?[^\\s\\p{L}\\p{M}\\p{N}]+[\\r\\n]*|\\s*[\\r\\n]+|\\s+(?!\\S)|\\s+");
        steps.addObject().put("use_regex", false);
        AutoTokenizerRule rule =
                rule(definition.toString().replace("'", "\\u0027"), "{'tokenizer_class': 'Qwen2Tokenizer'}");

        assertThat(rule.caveat("qwen3_5")).isEmpty();
        assertThat(rule.caveat("qwen3_5_text")).isEmpty();
        assertThat(exportedConfig().path("tokenizer_class").asText()).isEqualTo("PreTrainedTokenizerFast");
    }

    @Test
    void aTokenizerWithoutAClassGetsThePlainOne() throws IOException {
        rule(GPT2, "{}");
        assertThat(exportedConfig().path("tokenizer_class").asText()).isEqualTo("PreTrainedTokenizerFast");
    }

    @Test
    void aLlamaTokenizerWithoutBosSaysSoToVersion4() throws IOException {
        assertThat(rule(MISTRAL, LLAMA_CLASS).caveat(model("llama"))).isEmpty();
        assertThat(exportedConfig().path("add_bos_token").asBoolean(true)).isFalse();
    }

    @Test
    void theLlamaClassOfVersion5DepartsFromOlderFiles() throws IOException {
        assertThat(rule(LLAMA2, LLAMA_CLASS).caveat(model("llama"))).isEmpty();
        assertThat(exportedConfig().path("tokenizer_class").asText()).isEqualTo("PreTrainedTokenizerFast");
        assertThat(exportedConfig().path("padding_side").asText()).isEqualTo("left");
        assertThat(exportedConfig().has("add_bos_token")).isFalse();
        assertThat(rule(LLAMA2, "{'tokenizer_class': 'LlamaTokenizer', 'add_bos_token': false}")
                        .caveat(model("llama")))
                .get()
                .asString()
                .contains("put no BOS token first");
        assertThat(exportedConfig().path("tokenizer_class").asText()).isEqualTo("LlamaTokenizer");
    }

    @Test
    void thePlainClassGetsTheDefaultsOfTheReplacedOne() throws IOException {
        rule(
                "{'pre_tokenizer': {'type': 'Sequence'}, 'added_tokens': [{'content': '<|endoftext|>', 'special': true}]}",
                "{'tokenizer_class': 'GPT2Tokenizer', 'bos_token': null}");
        Files.writeString(folder.resolve("special_tokens_map.json"), "{\"eos_token\": \"<end>\"}");

        JsonNode config = exportedConfig();

        assertThat(config.path("unk_token").asText()).isEqualTo("<|endoftext|>");
        assertThat(config.path("bos_token").isNull()).isTrue();
        assertThat(config.has("eos_token")).isFalse();
        assertThat(config.path("model_input_names")).hasToString("[\"input_ids\",\"attention_mask\"]");
    }

    @Test
    void aClassWhoseCodeIsNotExportedIsReplaced() throws IOException {
        rule(GPT2, "{'tokenizer_class': 'OwnTokenizer', 'auto_map': {'AutoTokenizer': ['own.OwnTokenizer', null]}}");

        assertThat(exportedConfig()).hasToString("{\"tokenizer_class\":\"PreTrainedTokenizerFast\"}");
    }

    @Test
    void onlyMistralsModelTypesPreferTekkenToTheTemplate() {
        List<String> files = List.of("tekken.json");
        assertThat(AutoTokenizerRule.templateCaveat(model("ministral3"), files))
                .get()
                .asString()
                .contains("mistral_format=False");
        assertThat(AutoTokenizerRule.templateCaveat(model("ministral3"), List.of()))
                .isEmpty();
        assertThat(AutoTokenizerRule.templateCaveat(model("llama"), files)).isEmpty();
    }

    private static String exportedClass(AutoTokenizerRule rule, String type) {
        ObjectNode exported = rule.config().deepCopy();
        rule.complete(exported, Mappers.JSON.missingNode(), type);
        return exported.path("tokenizer_class").asText();
    }
}
