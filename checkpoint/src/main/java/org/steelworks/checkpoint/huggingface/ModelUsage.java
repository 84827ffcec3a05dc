package org.steelworks.checkpoint.huggingface;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.core.digest.CanonicalJson;

/**
 * The prompting and sampling settings of an exported model.
 *
 * @param chat the chat format used in fine-tuning, or null to keep the tokenizer files unchanged
 * @param generation the content of {@code generation_config.json}, or null for the defaults of a model that Steelworks
 *     pretrained
 */
public record ModelUsage(Chat chat, ObjectNode generation) {
    /** The settings of a model that Steelworks pretrained. */
    public static final ModelUsage PRETRAINED = new ModelUsage(null, null);

    /** The key in {@code tokenizer_config.json} that marks a model fine-tuned by Steelworks. */
    static final String END_KEY = "steelworks_end_token";

    private static final String GENERATION = "generation_config.json";
    private static final String EOS_KEY = "eos_token_id";

    /**
     * The chat format that a model was fine-tuned with.
     *
     * @param template the Jinja chat template
     * @param endToken the token that ends a response
     */
    public record Chat(String template, String endToken, int endId) {}

    /** Returns the end-of-response token if the folder is an export of a fine-tuned model. */
    public static Optional<String> endToken(Path folder) throws IOException {
        return Optional.ofNullable(
                object(folder.resolve("tokenizer_config.json")).path(END_KEY).textValue());
    }

    /** Returns whether a Hugging Face folder has a {@code generation_config.json}. */
    public static boolean hasGeneration(Path folder) {
        return Files.isRegularFile(folder.resolve(GENERATION));
    }

    /**
     * Reads a folder's {@code generation_config.json}. Missing special token ids are taken from {@code config.json}.
     */
    public static ObjectNode generationOf(Path folder) throws IOException {
        ObjectNode generation = object(folder.resolve(GENERATION));
        // with this key, some versions of transformers replace the settings by those of config.json
        generation.remove("_from_model_config");
        ObjectNode config = object(folder.resolve("config.json"));
        for (String key : List.of("bos_token_id", EOS_KEY, "pad_token_id")) {
            if (!generation.hasNonNull(key) && config.hasNonNull(key)) {
                generation.set(key, config.get(key));
            }
        }
        return generation;
    }

    /** Returns the EOS token ids in a generation config, or an empty list if the config is null. */
    public static List<Integer> endIds(ObjectNode generation) {
        if (generation == null) {
            return List.of();
        }
        JsonNode eosIds = generation.path(EOS_KEY);
        return (eosIds.isArray() ? StreamSupport.stream(eosIds.spliterator(), false) : Stream.of(eosIds))
                .filter(end -> end.isInt() && end.intValue() >= 0)
                .map(JsonNode::intValue)
                .toList();
    }

    /** Returns the content of {@code generation_config.json}, with the chat end token added to the EOS ids. */
    ObjectNode generationOr(ObjectNode defaults) {
        ObjectNode settings = generation == null ? defaults : generation.deepCopy();
        if (chat == null) {
            return settings;
        }
        JsonNode configuredEos = settings.path(EOS_KEY);
        ArrayNode eosIds = settings.arrayNode();
        if (configuredEos.isArray()) {
            configuredEos.forEach(eosIds::add);
        } else if (configuredEos.isIntegralNumber()) {
            eosIds.add(configuredEos);
        }
        for (JsonNode end : eosIds) {
            if (end.asLong() == chat.endId()) {
                return settings;
            }
        }
        return settings.set(EOS_KEY, eosIds.insert(0, chat.endId()));
    }

    /** Reads a JSON object. Returns an empty object if the file does not exist. */
    private static ObjectNode object(Path file) throws IOException {
        if (!Files.isRegularFile(file)) {
            return JsonNodeFactory.instance.objectNode();
        }
        if (CanonicalJson.read(Files.readString(file), file.toString()) instanceof ObjectNode object) {
            return object;
        }
        throw new FormatException(file + ": a JSON object was expected");
    }
}
