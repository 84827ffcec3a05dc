package org.steelworks.ops.run.export;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.steelworks.checkpoint.format.FormatException;
import org.steelworks.text.bpe.SplitPatterns;
import org.steelworks.text.bpe.WordSplit;

/** Finds the llama.cpp pre-tokenizer that splits text as a {@code tokenizer.json} does. Pure. */
final class PreTokenizerRule {

    /** The behaviour that a llama.cpp pre-tokenizer name selects: its split patterns and {@code ignore_merges}. */
    private record Behaviour(List<String> patterns, boolean ignoreMerges) {}

    private static final String TEKKEN = "tekken";
    private static final String GPT_4O = "gpt-4o";
    private static final String SMAUG = "smaug-bpe";
    /** It splits like {@link #SMAUG}. llama.cpp's converter gives this name to tokenizers with an inverted split. */
    private static final String DBRX = "dbrx";

    private static final Map<Behaviour, String> NAMES = Map.of(
            new Behaviour(WordSplit.GPT2.patterns(), false), "gpt-2",
            new Behaviour(WordSplit.SMOLLM.patterns(), false), "smollm",
            new Behaviour(WordSplit.QWEN2.patterns(), false), "qwen2",
            new Behaviour(WordSplit.QWEN35.patterns(), false), "qwen35",
            new Behaviour(WordSplit.LLAMA3.patterns(), true), "llama-bpe",
            new Behaviour(WordSplit.LLAMA3.patterns(), false), SMAUG,
            new Behaviour(WordSplit.LFM2.patterns(), true), "lfm2",
            new Behaviour(WordSplit.LFM2.patterns(), false), DBRX,
            new Behaviour(WordSplit.TEKKEN.patterns(), true), TEKKEN,
            new Behaviour(WordSplit.GPT4O.patterns(), false), GPT_4O);

    private final Path folder;

    private PreTokenizerRule(Path folder) {
        this.folder = folder;
    }

    /**
     * The value of {@code tokenizer.ggml.pre}.
     *
     * @param folder for messages
     * @param warnings receives a warning if llama.cpp only approximates the pattern
     * @throws FormatException if llama.cpp would produce other ids; the message gives the reason
     */
    static String name(JsonNode definition, Path folder, Consumer<String> warnings) {
        String name = new PreTokenizerRule(folder).name(definition);
        if (name.equals(TEKKEN) || name.equals(GPT_4O)) {
            warnings.accept("llama.cpp's pre-tokenizer " + name + " only approximates this one, so words with"
                    + " combining marks or with capitals other than A to Z can get other ids; send token ids to llama.cpp"
                    + " if a prompt must be exact");
        }
        return name;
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
            require(
                    !token.path("single_word").asBoolean(),
                    "GGUF cannot store the setting single_word of its token " + token.path("content"));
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
        return SMAUG.equals(name) && steps.stream().anyMatch(PreTokenizerRule::keepsOnlyMatches) ? DBRX : name;
    }

    /** Such a split equals an isolating one if its pattern covers every text. Of the known ones, only the digit does not. */
    private static boolean keepsOnlyMatches(JsonNode step) {
        return step.path("behavior").asText().equals("Removed")
                && step.path("invert").asBoolean()
                && !step.at("/pattern/Regex").asText().equals(SplitPatterns.DIGIT);
    }

    /** Returns the split regex of a pre-tokenizer step, or nothing if the step does not split. */
    private Stream<String> pattern(JsonNode step) {
        if (type(step).equals("ByteLevel")) {
            require(!step.path("add_prefix_space").asBoolean(), "llama.cpp does not apply its add_prefix_space");
            return step.path("use_regex").asBoolean(true) ? Stream.of(SplitPatterns.GPT2) : Stream.empty();
        }
        if (type(step).equals("Digits") && step.path("individual_digits").asBoolean()) {
            return Stream.of(SplitPatterns.DIGIT);
        }
        boolean isolates = step.path("behavior").asText().equals("Isolated")
                && !step.path("invert").asBoolean();
        require(
                type(step).equals("Split")
                        && (isolates || keepsOnlyMatches(step))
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
