package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.text.bpe.WordSplit;

/** Finds the llama.cpp pre-tokenizer that splits text as a {@code tokenizer.json} does. Pure. */
final class PreTokenizerRule {

    private static final String DIGIT = "\\p{N}";

    /** The behaviour that a llama.cpp pre-tokenizer name selects: its split patterns and {@code ignore_merges}. */
    private record Behaviour(List<String> patterns, boolean ignoreMerges) {}

    /** llama.cpp's tekken is not listed: it only approximates its pattern, and gives other ids. */
    private static final Map<Behaviour, String> NAMES = Map.of(
            new Behaviour(List.of(WordSplit.GPT2.pattern()), false), "gpt-2",
            new Behaviour(List.of(DIGIT, WordSplit.GPT2.pattern()), false), "smollm",
            new Behaviour(List.of(WordSplit.QWEN2.pattern()), false), "qwen2",
            new Behaviour(List.of(WordSplit.LLAMA3.pattern()), true), "llama-bpe",
            new Behaviour(List.of(WordSplit.LLAMA3.pattern()), false), "smaug-bpe");

    private final Path folder;

    private PreTokenizerRule(Path folder) {
        this.folder = folder;
    }

    /**
     * The value of {@code tokenizer.ggml.pre}.
     *
     * @param folder for messages
     * @throws FormatException if llama.cpp would produce other ids; the message gives the reason
     */
    static String name(JsonNode definition, Path folder) {
        return new PreTokenizerRule(folder).name(definition);
    }

    /** The error for a tokenizer that llama.cpp cannot reproduce. */
    static FormatException unsupportedError(Path folder, String reason) {
        return new FormatException("tokenizer " + folder + " cannot be exported as GGUF because " + reason
                + ": export without --format gguf, and run the model with steel serve or transformers");
    }

    /** Rejects options that llama.cpp does not support for any kind of BPE. */
    static void requirePlainBpe(JsonNode definition, Path folder) {
        new PreTokenizerRule(folder).requirePlainBpe(definition);
    }

    private void requirePlainBpe(JsonNode definition) {
        JsonNode model = definition.path("model");
        require(type(model).equals("BPE"), "its model is " + type(model) + ", and only BPE is supported");
        require(model.path("dropout").asDouble(0) == 0, "llama.cpp has no BPE dropout");
        for (String affix : List.of("continuing_subword_prefix", "end_of_word_suffix")) {
            require(!model.hasNonNull(affix) || model.get(affix).asText().isEmpty(), "llama.cpp has no " + affix);
        }
        for (JsonNode token : definition.path("added_tokens")) {
            for (String flag : List.of("lstrip", "rstrip", "single_word")) {
                require(
                        !token.path(flag).asBoolean(),
                        "GGUF cannot store the setting " + flag + " of its token " + token.path("content"));
            }
        }
    }

    private String name(JsonNode definition) {
        JsonNode model = definition.path("model");
        List<JsonNode> steps = steps(definition.path("pre_tokenizer"), "pretokenizers");
        requirePlainBpe(definition);
        require(
                !steps.isEmpty() && type(steps.get(steps.size() - 1)).equals("ByteLevel"),
                "it is not byte-level BPE (its pre_tokenizer does not end with ByteLevel) or SentencePiece BPE");

        for (JsonNode normalizer : steps(definition.path("normalizer"), "normalizers")) {
            require(type(normalizer).equals("NFC"), "llama.cpp does not apply its normalizer " + type(normalizer));
        }

        List<String> patterns = steps.stream().flatMap(this::pattern).toList();
        boolean ignoreMerges = model.path("ignore_merges").asBoolean();
        String name = NAMES.get(new Behaviour(patterns, ignoreMerges));
        require(
                name != null,
                "no supported pre-tokenizer of llama.cpp splits text by " + patterns + " with ignore_merges "
                        + ignoreMerges);
        return name;
    }

    /** Returns the split regex of a pre-tokenizer step, or nothing if the step does not split. */
    private Stream<String> pattern(JsonNode step) {
        if (type(step).equals("ByteLevel")) {
            require(!step.path("add_prefix_space").asBoolean(), "llama.cpp does not apply its add_prefix_space");
            return step.path("use_regex").asBoolean(true) ? Stream.of(WordSplit.GPT2.pattern()) : Stream.empty();
        }
        if (type(step).equals("Digits") && step.path("individual_digits").asBoolean()) {
            return Stream.of(DIGIT);
        }
        require(
                type(step).equals("Split")
                        && step.path("behavior").asText().equals("Isolated")
                        && !step.path("invert").asBoolean()
                        && step.path("pattern").has("Regex"),
                "llama.cpp does not have its pre_tokenizer step " + step);
        return Stream.of(step.path("pattern").path("Regex").asText());
    }

    /** Flattens a {@code tokenizer.json} component, expanding nested Sequence nodes into a list of steps. */
    static List<JsonNode> steps(JsonNode component, String listKey) {
        List<JsonNode> steps = new ArrayList<>();
        if (type(component).equals("Sequence")) {
            component.path(listKey).forEach(inner -> steps.addAll(steps(inner, listKey)));
        } else if (component.isObject()) {
            steps.add(component);
        }
        return steps;
    }

    /** Returns a component's type. Older files omit the type of a BPE model. */
    private static String type(JsonNode component) {
        return component.path("type").asText(component.has("merges") ? "BPE" : "of an unnamed type");
    }

    private void require(boolean supported, String reason) {
        if (!supported) {
            throw unsupportedError(folder, reason);
        }
    }
}
