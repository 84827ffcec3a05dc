package org.steelworks.checkpoint.huggingface;

import static org.steelworks.core.json.Mappers.JSON;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.family.ModelFamilies;
import org.steelworks.core.hub.NativeVocabularies;
import org.steelworks.core.spec.ModelSpec;

/**
 * Collects the tokenizer files for an export. The chat template is written to both {@code chat_template.jinja} and
 * {@code tokenizer_config.json}, because some readers support only one.
 */
public final class TokenizerFiles {
    private static final String TOKENIZER = "tokenizer.json";
    private static final String CONFIG = "tokenizer_config.json";
    private static final String SPECIAL_TOKENS_FILE = "special_tokens_map.json";
    private static final String TEMPLATE = "chat_template.jinja";

    /** The older place of a multimodal model's template. It would take precedence over a trained template. */
    private static final String PROCESSOR_TEMPLATE = "chat_template.json";

    private static final String ADDED_TOKENS = "added_tokens";
    private static final String EOS_KEY = "eos_token";
    private static final String TEMPLATE_KEY = "chat_template";
    private static final List<String> COPIED_FILES =
            List.of(TOKENIZER, "vocab.json", "merges.txt", "added_tokens.json", SPECIAL_TOKENS_FILE, TEMPLATE);
    private static final List<String> SPECIAL_KEYS = List.of(
            "bos_token",
            EOS_KEY,
            "unk_token",
            "sep_token",
            "pad_token",
            "cls_token",
            "mask_token",
            "additional_special_tokens");

    /** Older tokenizers have these files instead of {@code tokenizer.json}. Transformers loads either form. */
    private static final List<String> LEGACY_VOCAB_FILES = List.of("vocab.json", "merges.txt");

    private static final Set<String> STEPS = Set.of(ADDED_TOKENS, "normalizer", "pre_tokenizer", "post_processor");

    private TokenizerFiles() {}

    /** Reads what decides how transformers loads a tokenizer's folder. Skips the vocabulary. */
    public static AutoTokenizerRule autoTokenizer(Path folder) throws IOException {
        Path config = folder.resolve(CONFIG);
        Path definition = folder.resolve(TOKENIZER);
        return new AutoTokenizerRule(
                Files.isRegularFile(config) ? JSON.readTree(config.toFile()) : MissingNode.getInstance(),
                Files.isRegularFile(definition) ? pipeline(definition) : MissingNode.getInstance());
    }

    private static JsonNode pipeline(Path file) throws IOException {
        ObjectNode steps = JSON.createObjectNode();
        try (JsonParser json = JSON.createParser(file.toFile())) {
            json.nextToken();
            for (String key = json.nextFieldName(); key != null; key = json.nextFieldName()) {
                json.nextToken();
                if (STEPS.contains(key)) {
                    steps.set(key, JSON.readTree(json));
                } else {
                    json.skipChildren();
                }
            }
        }
        return steps;
    }

    /**
     * Returns the files to export for the tokenizer in {@code folder}, by name.
     *
     * @param source the folder that the model came from. If it has the same tokenizer, it supplies the
     *     {@link NativeVocabularies} that {@code folder} lacks
     * @param chat overrides the tokenizer's chat template, or null
     */
    static Map<String, byte[]> forModel(
            Path folder, Optional<Path> source, ModelSpec model, InferenceDefaults.Chat chat) throws IOException {
        return read(folder, source, model, ModelFamilies.of(model).modelType(), chat);
    }

    /** Like {@link #forModel}. An adapter has no {@code config.json}, so no model type chooses its tokenizer's class. */
    static Map<String, byte[]> forAdapter(
            Path folder, Optional<Path> source, ModelSpec model, InferenceDefaults.Chat chat) throws IOException {
        return read(folder, source, model, "", chat);
    }

    /**
     * Describes the {@link NativeVocabularies} that an export leaves out.
     *
     * @param folder the model's tokenizer, before any tokens were added
     * @param exported the names of the export's files
     */
    public static Optional<String> leftOut(
            Path folder, Optional<Path> source, Collection<String> exported, boolean addsTokens) throws IOException {
        Set<String> names = new TreeSet<>(NativeVocabularies.in(folder));
        if (source.isPresent()) {
            names.addAll(NativeVocabularies.in(source.get()));
        }
        exported.forEach(names::remove);
        String reason = addsTokens
                ? "the added tokens would be missing there"
                : "the exported tokenizer's files differ from those of the starting model";
        return names.isEmpty()
                ? Optional.empty()
                : Optional.of("the export leaves out " + String.join(" and ", names) + ", because " + reason
                        + ". transformers and vLLM do not need such a file. For llama.cpp, export to GGUF");
    }

    private static Map<String, byte[]> nativeVocabularies(Path folder, Optional<Path> source) throws IOException {
        Map<String, Path> found = new TreeMap<>();
        if (source.isPresent() && hasSameVocabulary(folder, source.get())) {
            NativeVocabularies.in(source.get()).forEach(name -> found.put(name, source.get()));
        }
        NativeVocabularies.in(folder).forEach(name -> found.put(name, folder));
        Map<String, byte[]> files = new LinkedHashMap<>();
        for (Map.Entry<String, Path> file : found.entrySet()) {
            files.put(file.getKey(), Files.readAllBytes(file.getValue().resolve(file.getKey())));
        }
        return files;
    }

    private static boolean hasSameVocabulary(Path folder, Path other) throws IOException {
        if (!Files.isRegularFile(folder.resolve(TOKENIZER))) {
            // Without that file, the added tokens are in the configuration.
            return hasSameFiles(folder, other, LEGACY_VOCAB_FILES) && hasSameFiles(folder, other, List.of(CONFIG));
        }
        return hasSameFiles(folder, other, List.of(TOKENIZER));
    }

    private static boolean hasSameFiles(Path folder, Path other, List<String> names) throws IOException {
        for (String name : names) {
            if (!Files.isRegularFile(other.resolve(name))
                    || Files.mismatch(folder.resolve(name), other.resolve(name)) >= 0) {
                return false;
            }
        }
        return true;
    }

    private static Map<String, byte[]> read(
            Path folder, Optional<Path> source, ModelSpec model, String type, InferenceDefaults.Chat chat)
            throws IOException {
        if (!LEGACY_VOCAB_FILES.stream().allMatch(name -> Files.isRegularFile(folder.resolve(name)))) {
            requireFile(folder, TOKENIZER);
        }
        requireFile(folder, CONFIG);
        Map<String, byte[]> files = new LinkedHashMap<>();
        for (String name : COPIED_FILES) {
            if (Files.isRegularFile(folder.resolve(name))) {
                files.put(name, Files.readAllBytes(folder.resolve(name)));
            }
        }
        files.putAll(nativeVocabularies(folder, source));
        if (chat == null && Files.isRegularFile(folder.resolve(PROCESSOR_TEMPLATE))) {
            files.put(PROCESSOR_TEMPLATE, Files.readAllBytes(folder.resolve(PROCESSOR_TEMPLATE)));
        }
        ObjectNode config = config(folder.resolve(CONFIG));
        AutoTokenizerRule rule = autoTokenizer(folder);
        if (model.hasRecordedIds() && !namesEndToken(folder, config)) {
            for (JsonNode token : rule.pipeline().path(ADDED_TOKENS)) {
                if (token.path("id").asInt(-1) == model.eosId()) {
                    config.set(EOS_KEY, token.path("content"));
                }
            }
        }
        Path map = folder.resolve(SPECIAL_TOKENS_FILE);
        rule.complete(config, Files.isRegularFile(map) ? config(map) : MissingNode.getInstance(), type);
        if (chat != null) {
            files.put(TEMPLATE, chat.template().getBytes(StandardCharsets.UTF_8));
            config.put(InferenceDefaults.END_KEY, chat.endToken());
        }
        JsonNode template = config.get(TEMPLATE_KEY);
        if (template != null && template.isTextual() && !files.containsKey(TEMPLATE)) {
            files.put(TEMPLATE, template.asText().getBytes(StandardCharsets.UTF_8));
        } else if (files.containsKey(TEMPLATE)) {
            config.put(TEMPLATE_KEY, new String(files.get(TEMPLATE), StandardCharsets.UTF_8));
        }
        files.put(CONFIG, (config.toPrettyString() + "\n").getBytes(StandardCharsets.UTF_8));
        files.computeIfAbsent(SPECIAL_TOKENS_FILE, name -> specialTokens(config));
        return files;
    }

    private static boolean namesEndToken(Path folder, ObjectNode config) throws IOException {
        Path map = folder.resolve(SPECIAL_TOKENS_FILE);
        return config.hasNonNull(EOS_KEY)
                || (Files.isRegularFile(map) && config(map).hasNonNull(EOS_KEY));
    }

    private static byte[] specialTokens(ObjectNode config) {
        ObjectNode special = JsonNodeFactory.instance.objectNode();
        for (String key : SPECIAL_KEYS) {
            if (config.hasNonNull(key)) {
                special.set(key, config.get(key));
            }
        }
        return (special.toPrettyString() + "\n").getBytes(StandardCharsets.UTF_8);
    }

    private static ObjectNode config(Path file) throws IOException {
        String text = Files.readString(file, StandardCharsets.UTF_8);
        if (CanonicalJson.read(text, file.toString()) instanceof ObjectNode object) {
            return object;
        }
        throw new FormatException(file + ": a JSON object was expected");
    }

    private static Path requireFile(Path folder, String name) {
        Path file = folder.resolve(name);
        if (!Files.isRegularFile(file)) {
            throw new FormatException(file + " is missing: give a folder with a tokenizer as transformers saves it");
        }
        return file;
    }
}
