package org.steelworks.text.tokens;

import static org.steelworks.text.tokens.UnsupportedDefinition.check;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.steelworks.text.bpe.AddedToken;
import org.steelworks.text.bpe.BpeEncoder;
import org.steelworks.text.bpe.BpeEncoder.Spelling;
import org.steelworks.text.bpe.MergeList;
import org.steelworks.text.bpe.Vocabulary;

/**
 * Selects a tokenizer's engine from its definition alone. The built-in encoder is used only if it reproduces every
 * component exactly. All other definitions, including possibly invalid ones, go to Hugging Face tokenizers.
 */
record EngineRule(JsonNode definition, Vocabulary vocabulary, MergeList merges) {
    private static final Set<String> SUPPORTED_POST_PROCESSORS = Set.of("ByteLevel", "TemplateProcessing");
    private static final List<String> ADDED_FLAGS = List.of("single_word", "lstrip", "rstrip", "normalized", "special");

    /** The selected engine, with a human-readable reason. */
    sealed interface Decision {
        String reason();
    }

    /** The built-in encoder, with the settings that it needs besides the vocabulary and merges. */
    record BuiltIn(BpeEncoder.Options steps, List<AddedToken> added, String reason) implements Decision {}

    /** Hugging Face's library. */
    record Library(String reason) implements Decision {}

    /** @param definition the content of {@code tokenizer.json}. The model's vocabulary and merges may be empty */
    static Decision decide(JsonNode definition, Vocabulary vocabulary, MergeList merges) {
        try {
            return new EngineRule(definition, vocabulary, merges).builtIn();
        } catch (UnsupportedDefinition e) {
            return new Library("ids come from Hugging Face's library: " + e.getMessage());
        }
    }

    private BuiltIn builtIn() {
        check(definition.path("version").asText("1.0").equals("1.0"), "its version is not 1.0");
        checkModel(definition.path("model"));
        checkTokens();
        checkPostProcessor(definition.path("post_processor"));
        BpeEncoder.Options steps = EncoderSteps.of(definition);
        JsonNode model = definition.path("model");
        boolean dropsUnknownBytes = steps.spelling() == Spelling.BYTES
                && !model.hasNonNull("unk_token")
                && !model.path("byte_fallback").asBoolean(false);
        check(dropsUnknownBytes || steps.spelling().isComplete(vocabulary), "its vocabulary does not hold all bytes");
        check(steps.spelling().supports(merges), "it merges byte tokens");
        String kind = steps.spelling() == Spelling.BYTES
                ? "byte-level BPE, with the split of " + steps.split()
                : "SentencePiece-like BPE with byte fallback";
        return new BuiltIn(steps, added(), "ids come from our encoder for " + kind);
    }

    private void checkModel(JsonNode model) {
        // Older files omit the type. The library reads them as BPE if they have merges.
        String type = model.path("type").asText(!model.has("type") && model.has("merges") ? "BPE" : "of no type");
        check(type.equals("BPE"), "its model is " + type + ", not BPE");
        check(model.path("dropout").asDouble(0) == 0, "its model drops merges at random");
        for (String affix : List.of("continuing_subword_prefix", "end_of_word_suffix")) {
            check(model.path(affix).asText("").isEmpty() || model.path(affix).isNull(), "its model has a " + affix);
        }
        check(model.path("merges").isArray() && merges.isAllPairs(), "its merges are not all pairs");
        check(merges.size() <= BpeEncoder.MAX_MERGES, "it has more than " + BpeEncoder.MAX_MERGES + " merges");
    }

    private void checkTokens() {
        check(definition.path("model").path("vocab").isObject(), "its vocabulary is no object");
        BitSet ids = new BitSet();
        for (int index = 0; index < vocabulary.size(); index++) {
            int id = vocabulary.idOf(index);
            if (id < 0 || id >= BpeEncoder.MAX_IDS) {
                throw new UnsupportedDefinition("a token has the id " + id);
            }
            if (ids.get(id)) {
                throw new UnsupportedDefinition("two tokens have the id " + id);
            }
            ids.set(id);
        }
    }

    /**
     * Special tokens are not added, so a post-processor does not change the IDs unless its template omits or repeats
     * the text.
     */
    private static void checkPostProcessor(JsonNode processor) {
        if (processor.isMissingNode() || processor.isNull()) {
            return;
        }
        String type = processor.path("type").asText();
        if (type.equals("Sequence")) {
            processor.path("processors").forEach(EngineRule::checkPostProcessor);
            return;
        }
        check(SUPPORTED_POST_PROCESSORS.contains(type), "its post_processor is " + type);
        if (type.equals("TemplateProcessing")) {
            int texts = 0;
            for (JsonNode piece : processor.path("single")) {
                texts += piece.has("Sequence") ? 1 : 0;
            }
            check(texts == 1, "its post_processor repeats or leaves out the text");
        }
    }

    /** Reads the added tokens, and checks that the library would assign the same IDs as the file declares. */
    private List<AddedToken> added() {
        Map<String, Integer> seen = new HashMap<>();
        int maxId = -1;
        List<AddedToken> added = new ArrayList<>();
        for (JsonNode token : definition.path("added_tokens")) {
            String content = token.path("content").asText();
            check(!content.isEmpty(), "an added token has no text");
            check(
                    ADDED_FLAGS.stream().allMatch(flag -> token.path(flag).isBoolean()),
                    "the added token '" + content + "' does not say how it is found");
            int vocabularyId = vocabulary.id(content);
            int id = vocabularyId >= 0 ? vocabularyId : Math.max(vocabulary.size(), maxId + 1);
            check(
                    token.path("id").asInt(-1) == id,
                    "the added token '" + content + "' has another id than the library gives it, " + id);
            check(seen.put(content, id) == null, "the added token '" + content + "' occurs twice");
            maxId = Math.max(maxId, id);
            added.add(new AddedToken(
                    id,
                    content,
                    token.path("single_word").booleanValue(),
                    token.path("lstrip").booleanValue(),
                    token.path("rstrip").booleanValue(),
                    token.path("normalized").booleanValue(),
                    token.path("special").booleanValue()));
        }
        return specialTokensFirst(added);
    }

    /** Puts special tokens first, because the library prefers them among tokens with the same normalized form. */
    private static List<AddedToken> specialTokensFirst(List<AddedToken> added) {
        List<AddedToken> ordered =
                new ArrayList<>(added.stream().filter(AddedToken::special).toList());
        added.stream().filter(token -> !token.special()).forEach(ordered::add);
        return ordered;
    }
}
