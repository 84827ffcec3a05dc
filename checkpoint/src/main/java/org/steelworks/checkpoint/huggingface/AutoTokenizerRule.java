package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Optional;
import java.util.Set;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.spec.ModelSpec;

/**
 * Predicts where {@code AutoTokenizer} of transformers 4 or 5 departs from a {@code tokenizer.json}, which Steelworks
 * obeys. Some of transformers' tokenizer classes build their own pipeline, and the model type may choose the class.
 *
 * @param config the content of {@code tokenizer_config.json}
 * @param pipeline the content of {@code tokenizer.json} apart from its model; missing without that file
 */
public record AutoTokenizerRule(JsonNode config, JsonNode pipeline) {
    /** The class that obeys {@code tokenizer.json} in both versions. */
    static final String PLAIN_CLASS = "PreTrainedTokenizerFast";

    private static final String CLASS_KEY = "tokenizer_class";
    private static final String ADD_BOS = "add_bos_token";
    private static final String QWEN_PATTERN = "(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\\r\\n\\p{L}\\p{N}]?\\p{L}+|\\p{N}"
            + "| ?[^\\s\\p{L}\\p{N}]+[\\r\\n]*|\\s*[\\r\\n]+|\\s+(?!\\S)|\\s+";

    private static final String QWEN35_PATTERN =
            QWEN_PATTERN.replace("?\\p{L}+", "?[\\p{L}\\p{M}]+").replace("\\s\\p{L}", "\\s\\p{L}\\p{M}");
    /** The model types for which transformers 5 ignores the tokenizer's class and obeys {@code tokenizer.json}. */
    private static final Set<String> OBEYING_TYPES =
            Set.of("granite", "granitemoehybrid", "ministral3", "mistral3", "olmo2", "olmo3", "phi3");

    /** Adds the keys without which transformers would choose a class by the model type, or add a BOS token. */
    void complete(ObjectNode exported) {
        if (pipeline.isMissingNode()) {
            return;
        }
        // Qwen3.5's files name the class of Qwen2, which transformers replaces only for the multimodal model type.
        if (!config.hasNonNull(CLASS_KEY)
                || (config.path(CLASS_KEY).asText().startsWith("Qwen2") && isQwenPipeline(QWEN35_PATTERN))) {
            exported.put(CLASS_KEY, PLAIN_CLASS);
        } else if (isLlamaClass() && !config.has(ADD_BOS) && !prependsToken()) {
            exported.put(ADD_BOS, false);
        }
    }

    /** Says how {@code AutoTokenizer} gives other ids than training used, if it does, and how to get the right ones. */
    public Optional<String> caveat(ModelSpec model) {
        return caveat(model, false);
    }

    /** @param wrapped whether the export is a multimodal wrapper, whose type is the text model's without its suffix */
    public Optional<String> caveat(ModelSpec model, boolean wrapped) {
        String type = ModelFamilies.of(model).modelType();
        return caveat(wrapped ? type.replaceFirst("_text$", "") : type);
    }

    Optional<String> caveat(String type) {
        String name = config.path(CLASS_KEY).asText();
        String remedy = "; load the tokenizer with " + PLAIN_CLASS + ".from_pretrained to get the ids of training";
        if (pipeline.isMissingNode()) {
            return type.equals(ModelSpec.QWEN2) && !name.startsWith("Qwen2")
                    ? Optional.of(
                            "AutoTokenizer of transformers 5 splits the text of every qwen2 model as Qwen does, unlike this"
                                    + " tokenizer; load it with GPT2TokenizerFast.from_pretrained to get the ids of training")
                    : Optional.empty();
        }
        Optional<String> imitated = OBEYING_TYPES.contains(type) ? Optional.empty() : imitatedTokenizer(type, name);
        if (imitated.isPresent()) {
            return Optional.of("AutoTokenizer of transformers 5 normalizes and splits this model's text as "
                    + imitated.get() + " does, unlike its tokenizer.json" + remedy);
        }
        if (isLlamaClass() && config.path(ADD_BOS).asBoolean(prependsToken()) != prependsToken()) {
            return Optional.of(
                    "transformers 5 ignores add_bos_token in tokenizer_config.json, which tokenizer.json contradicts"
                            + remedy + ", encode with add_special_tokens=False, and put "
                            + (prependsToken() ? "no" : "the") + " BOS token first");
        }
        if (isLlamaClass()
                && !OBEYING_TYPES.contains(type)
                && pipeline.path("normalizer").findValuesAsText("type").contains("Prepend")) {
            return Optional.of(
                    "AutoTokenizer of transformers 5 may treat a space at the start of a text or after a special token"
                            + " differently from this model's tokenizer.json" + remedy);
        }
        return Optional.empty();
    }

    /** Names the tokenizer whose steps transformers 5 builds for an export, if those of the file differ. */
    private Optional<String> imitatedTokenizer(String type, String name) {
        if (type.equals("qwen3_5") || (name.startsWith("Qwen3_5") && !type.equals(ModelSpec.QWEN2))) {
            return Optional.of("Qwen3.5").filter(other -> !isQwenPipeline(QWEN35_PATTERN));
        }
        if (type.equals(ModelSpec.QWEN2) || (name.startsWith("Qwen2") && !isQwenPipeline(QWEN35_PATTERN))) {
            return Optional.of("Qwen").filter(other -> !isQwenPipeline(QWEN_PATTERN));
        }
        if (name.startsWith("GemmaTokenizer")) {
            return Optional.of("Gemma")
                    .filter(other ->
                            !pipeline.at("/normalizer/content").asText().equals("▁"));
        }
        boolean isGpt2Pipeline = pipeline.at("/pre_tokenizer/type").asText().equals("ByteLevel");
        return Optional.of("GPT-2")
                .filter(other -> name.startsWith("GPT2Tokenizer") && !isGpt2Pipeline && !type.equals("mistral"));
    }

    /** Returns the class with which a model card loads the tokenizer. */
    String loader(ModelSpec model, boolean wrapped) {
        if (caveat(model, wrapped).isEmpty()) {
            return "AutoTokenizer";
        }
        return pipeline.isMissingNode() ? "GPT2TokenizerFast" : PLAIN_CLASS;
    }

    private boolean isLlamaClass() {
        return config.path(CLASS_KEY).asText().matches("(Code)?LlamaTokenizer(Fast)?");
    }

    private boolean prependsToken() {
        return pipeline.path("post_processor").findValues("single").stream()
                .anyMatch(template -> template.path(0).has("SpecialToken"));
    }

    private boolean isQwenPipeline(String pattern) {
        JsonNode steps = pipeline.at("/pre_tokenizer/pretokenizers");
        return pipeline.at("/normalizer/type").asText().equals("NFC")
                && steps.size() == 2
                && steps.at("/0/pattern/Regex").asText().equals(pattern)
                && !steps.at("/1/use_regex").asBoolean(true);
    }
}
