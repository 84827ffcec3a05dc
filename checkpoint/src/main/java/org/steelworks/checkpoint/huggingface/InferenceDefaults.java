package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.digest.CanonicalJson;
import org.steelworks.core.family.WrapperFamily;
import org.steelworks.core.spec.ModelSpec;

/**
 * The prompting and sampling settings that an export writes, and their form in its files. {@code ModelConventions}
 * decides them.
 *
 * @param chat the chat format used in fine-tuning, or null to keep the tokenizer files unchanged
 * @param generationConfig the content of {@code generation_config.json}, or null for the defaults of a model that Steelworks
 *     pretrained
 */
public record InferenceDefaults(Chat chat, ObjectNode generationConfig) {
    /** The settings of a model that Steelworks pretrained. */
    public static final InferenceDefaults PRETRAINED = new InferenceDefaults(null, null);

    /** The key in {@code tokenizer_config.json} that marks a model fine-tuned by Steelworks. */
    static final String END_KEY = "steelworks_end_token";

    private static final String GENERATION_CONFIG_FILE = "generation_config.json";
    private static final String EOS_KEY = "eos_token_id";
    private static final List<String> ID_KEYS = List.of("bos_token_id", EOS_KEY, "pad_token_id");
    private static final String CLASSES_KEY = "steelworks_classes";

    /**
     * The chat format that a model was fine-tuned with.
     *
     * @param template the Jinja chat template
     * @param endToken the token that ends a response
     * @param classes the fixed set of answers in the training data, or empty if they were free text
     */
    public record Chat(String template, String endToken, int endTokenId, List<String> classes) {}

    /** Returns the classes that an export records, or an empty list if it has none. */
    public static List<String> classes(Path folder) throws IOException {
        Path file = folder.resolve(GENERATION_CONFIG_FILE);
        JsonNode recorded = object(file).path(CLASSES_KEY);
        List<String> classes = new ArrayList<>();
        recorded.forEach(name -> classes.add(name.isTextual() ? name.textValue() : ""));
        if (!recorded.isMissingNode()
                && (!recorded.isArray() || classes.stream().anyMatch(String::isBlank))) {
            throw new FormatException(
                    file + ": " + CLASSES_KEY + " must be a list of non-empty strings; correct or remove it");
        }
        return classes;
    }

    /** Returns the end-of-response token if the folder is an export of a fine-tuned model. */
    public static Optional<String> endToken(Path folder) throws IOException {
        return Optional.ofNullable(
                object(folder.resolve("tokenizer_config.json")).path(END_KEY).textValue());
    }

    /** Returns whether a Hugging Face folder has a {@code generation_config.json}. */
    public static boolean hasGenerationConfig(Path folder) {
        return Files.isRegularFile(folder.resolve(GENERATION_CONFIG_FILE));
    }

    /**
     * Reads a folder's {@code generation_config.json}. Missing special token ids are taken from {@code config.json}.
     */
    public static ObjectNode readGenerationConfig(Path folder) throws IOException {
        ObjectNode generationConfig = object(folder.resolve(GENERATION_CONFIG_FILE));
        // with this key, some versions of transformers replace the settings by those of config.json
        generationConfig.remove("_from_model_config");
        // A model that is trained from this one must not inherit its classes.
        generationConfig.remove(CLASSES_KEY);
        ObjectNode config = object(folder.resolve("config.json"), CanonicalJson::readLeniently);
        for (String key : ID_KEYS) {
            JsonNode owner = config.hasNonNull(key) ? config : config.path(WrapperFamily.TEXT);
            if (!generationConfig.hasNonNull(key) && owner.hasNonNull(key)) {
                generationConfig.set(key, owner.get(key));
            }
        }
        return generationConfig;
    }

    /** Returns the EOS token ids in a generation config, or an empty list if the config is null. */
    public static List<Integer> eosTokenIds(ObjectNode generationConfig) {
        if (generationConfig == null) {
            return List.of();
        }
        JsonNode eosIds = generationConfig.path(EOS_KEY);
        return (eosIds.isArray() ? StreamSupport.stream(eosIds.spliterator(), false) : Stream.of(eosIds))
                .filter(eosId -> eosId.isInt() && eosId.intValue() >= 0)
                .map(JsonNode::intValue)
                .toList();
    }

    /** Returns a copy of a generation config with more EOS token ids. */
    public static ObjectNode withEosTokenIds(ObjectNode generationConfig, List<Integer> added) {
        ObjectNode settings = generationConfig.deepCopy();
        Stream.concat(eosTokenIds(generationConfig).stream(), added.stream())
                .distinct()
                .forEach(settings.putArray(EOS_KEY)::add);
        return settings;
    }

    /** Returns a copy of a generation config whose token ids are those of a model. */
    public static ObjectNode withTokenIds(ObjectNode generationConfig, ModelSpec spec) {
        return generationConfig
                .deepCopy()
                .remove(ID_KEYS)
                .setAll(pretrainedConfig(spec).retain(ID_KEYS));
    }

    /** Returns the generation config of a model that Steelworks pretrained from random weights. */
    public static ObjectNode pretrainedConfig(ModelSpec spec) {
        return HuggingFaceConfig.generationConfig(spec, true);
    }

    /** Returns the content of {@code generation_config.json}, with the chat end token added to the EOS ids. */
    ObjectNode generationConfigOrDefault(ObjectNode defaults) {
        ObjectNode settings = generationConfig == null ? defaults : generationConfig.deepCopy();
        if (chat == null) {
            return settings;
        }
        if (!chat.classes().isEmpty()) {
            chat.classes().forEach(settings.putArray(CLASSES_KEY)::add);
        }
        JsonNode configuredEos = settings.path(EOS_KEY);
        ArrayNode eosIds = settings.arrayNode();
        if (configuredEos.isArray()) {
            configuredEos.forEach(eosIds::add);
        } else if (configuredEos.isIntegralNumber()) {
            eosIds.add(configuredEos);
        }
        for (JsonNode eosId : eosIds) {
            if (eosId.asLong() == chat.endTokenId()) {
                return settings;
            }
        }
        return settings.set(EOS_KEY, eosIds.insert(0, chat.endTokenId()));
    }

    /** Reads a JSON object. Returns an empty object if the file does not exist. */
    private static ObjectNode object(Path file) throws IOException {
        return object(file, CanonicalJson::read);
    }

    private static ObjectNode object(Path file, BiFunction<String, String, JsonNode> parser) throws IOException {
        if (!Files.isRegularFile(file)) {
            return JsonNodeFactory.instance.objectNode();
        }
        if (parser.apply(Files.readString(file), file.toString()) instanceof ObjectNode object) {
            return object;
        }
        throw new FormatException(file + ": a JSON object was expected");
    }
}
