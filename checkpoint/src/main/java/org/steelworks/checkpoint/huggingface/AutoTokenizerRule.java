package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
    private static final String AUTO_MAP = "auto_map";
    private static final String INPUT_NAMES = "model_input_names";
    private static final String PADDING_SIDE = "padding_side";
    private static final String END_OF_TEXT = "<|endoftext|>";
    private static final String ADD_BOS = "add_bos_token";
    private static final String QWEN_PATTERN = "(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\\r\\n\\p{L}\\p{N}]?\\p{L}+|\\p{N}"
            + "| ?[^\\s\\p{L}\\p{N}]+[\\r\\n]*|\\s*[\\r\\n]+|\\s+(?!\\S)|\\s+";

    private static final String QWEN35_PATTERN =
            QWEN_PATTERN.replace("?\\p{L}+", "?[\\p{L}\\p{M}]+").replace("\\s\\p{L}", "\\s\\p{L}\\p{M}");
    /** The model types for which transformers 5 ignores the tokenizer's class and obeys {@code tokenizer.json}. */
    private static final Set<String> OBEYING_TYPES =
            Set.of("granite", "granitemoehybrid", "ministral3", "mistral3", "olmo2", "olmo3", "phi3");

    /** The special tokens that a class has unless its files name others, by the start of its name. */
    private static final Map<String, Map<String, String>> DEFAULT_TOKENS = Map.of(
            "GPT2Tokenizer",
            Map.of("unk_token", END_OF_TEXT, "bos_token", END_OF_TEXT, "eos_token", END_OF_TEXT),
            "Qwen",
            Map.of("unk_token", END_OF_TEXT, "eos_token", END_OF_TEXT, "pad_token", END_OF_TEXT),
            "LlamaTokenizer",
            Map.of("unk_token", "<unk>", "bos_token", "<s>", "eos_token", "</s>"),
            "GemmaTokenizer",
            Map.of(
                    "unk_token",
                    "<unk>",
                    "bos_token",
                    "<bos>",
                    "eos_token",
                    "<eos>",
                    "pad_token",
                    "<pad>",
                    "mask_token",
                    "<mask>"));

    /**
     * Edits an export's {@code tokenizer_config.json}, so that transformers obeys {@code tokenizer.json} where it can.
     *
     * @param specialTokens the content of {@code special_tokens_map.json}; missing without that file
     * @param type the export's model type, or empty if it has none
     */
    void complete(ObjectNode exported, JsonNode specialTokens, String type) {
        // An export has none of the source's code.
        exported.remove(AUTO_MAP);
        if (getsPlainClass(type)) {
            exported.put(CLASS_KEY, PLAIN_CLASS);
            keepClassDefaults(exported, specialTokens);
        } else if (!pipeline.isMissingNode() && isLlamaClass(className()) && !config.has(ADD_BOS) && !prependsToken()) {
            exported.put(ADD_BOS, false);
        }
    }

    private boolean getsPlainClass(String type) {
        // The plain class ignores add_bos_token, also in Steelworks, so prompts would begin differently.
        if (pipeline.isMissingNode() || contradictsBos(className())) {
            return false;
        }
        // Qwen3.5's files name the class of Qwen2, which transformers replaces only for the multimodal model type.
        return !config.hasNonNull(CLASS_KEY)
                || config.has(AUTO_MAP)
                || (className().startsWith("Qwen2") && isQwenPipeline(QWEN35_PATTERN))
                || (caveat(type, className()).isPresent()
                        && caveat(type, PLAIN_CLASS).isEmpty());
    }

    /** Writes the settings that the replaced class implied. */
    private void keepClassDefaults(ObjectNode exported, JsonNode specialTokens) {
        String name = className().replaceFirst("^Code", "");
        Map<String, String> tokens = new TreeMap<>();
        DEFAULT_TOKENS.forEach((start, defaults) -> tokens.putAll(name.startsWith(start) ? defaults : Map.of()));
        tokens.forEach((key, text) -> {
            if (!exported.has(key) && !specialTokens.has(key) && isSpecialToken(text)) {
                exported.put(key, text);
            }
        });
        if (!tokens.isEmpty() && !exported.has(INPUT_NAMES)) {
            // The plain class of version 4 also returns token_type_ids, which generate() refuses.
            exported.putArray(INPUT_NAMES).add("input_ids").add("attention_mask");
        }
        if ((isLlamaClass(name) || name.startsWith("GemmaTokenizer")) && !exported.has(PADDING_SIDE)) {
            exported.put(PADDING_SIDE, "left");
        }
    }

    private boolean isSpecialToken(String text) {
        for (JsonNode token : pipeline.path("added_tokens")) {
            if (token.path("content").asText().equals(text)) {
                return token.path("special").asBoolean();
            }
        }
        return false;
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

    /** Says when {@code AutoTokenizer} ignores the trained template of an export that has these files. */
    public static Optional<String> templateCaveat(ModelSpec model, Collection<String> files) {
        return files.contains("tekken.json") && Set.of("mistral", "ministral3").contains(model.family())
                ? Optional.of("where mistral-common is installed, AutoTokenizer of transformers 5 reads tekken.json and"
                        + " ignores the chat template of training; load the tokenizer with mistral_format=False")
                : Optional.empty();
    }

    Optional<String> caveat(String type) {
        return caveat(type, getsPlainClass(type) ? PLAIN_CLASS : className());
    }

    /** @param name the class that the export names */
    private Optional<String> caveat(String type, String name) {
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
        if (contradictsBos(name)) {
            return Optional.of(
                    "transformers 5 ignores add_bos_token in tokenizer_config.json, which tokenizer.json contradicts"
                            + remedy + ", encode with add_special_tokens=False, and put "
                            + (prependsToken() ? "no" : "the") + " BOS token first");
        }
        if (isLlamaClass(name)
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

    private String className() {
        return config.path(CLASS_KEY).asText();
    }

    private static boolean isLlamaClass(String name) {
        return name.matches("(Code)?LlamaTokenizer(Fast)?");
    }

    private boolean contradictsBos(String name) {
        return isLlamaClass(name) && config.path(ADD_BOS).asBoolean(prependsToken()) != prependsToken();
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
