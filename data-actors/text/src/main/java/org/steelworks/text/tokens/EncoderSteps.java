package org.steelworks.text.tokens;

import static org.steelworks.text.tokens.UnsupportedDefinition.check;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.ArrayList;
import java.util.List;
import org.steelworks.text.bpe.BpeEncoder.Normalizer;
import org.steelworks.text.bpe.BpeEncoder.Options;
import org.steelworks.text.bpe.BpeEncoder.PrefixSpace;
import org.steelworks.text.bpe.BpeEncoder.Spelling;
import org.steelworks.text.bpe.SplitPatterns;
import org.steelworks.text.bpe.WordSplit;

/** Translates the normalizer, pre-tokenizer and decoder of a {@code tokenizer.json} for the built-in encoder. Pure. */
final class EncoderSteps {
    private static final String METASPACE = "\u2581";

    private final JsonNode model;
    private final List<JsonNode> normalizers;
    private final List<JsonNode> preTokenizers;
    private final List<JsonNode> decoders;

    private EncoderSteps(JsonNode definition) {
        model = definition.path("model");
        normalizers = steps(definition.path("normalizer"), "normalizers");
        preTokenizers = steps(definition.path("pre_tokenizer"), "pretokenizers");
        decoders = steps(definition.path("decoder"), "decoders");
    }

    /** @throws UnsupportedDefinition if the encoder would not reproduce a step exactly */
    static Options of(JsonNode definition) {
        EncoderSteps steps = new EncoderSteps(definition);
        boolean fallsBack = steps.decoders.stream().anyMatch(step -> is(step, "ByteFallback"));
        return fallsBack ? steps.sentencePiece() : steps.byteLevel();
    }

    /** Flattens nested sequences. */
    private static List<JsonNode> steps(JsonNode component, String listKey) {
        List<JsonNode> steps = new ArrayList<>();
        if (is(component, "Sequence") && component.path(listKey).isArray()) {
            component.path(listKey).forEach(inner -> steps.addAll(steps(inner, listKey)));
        } else if (!component.isMissingNode() && !component.isNull()) {
            steps.add(component);
        }
        return steps;
    }

    private Options byteLevel() {
        check(
                decoders.size() == 1 && isByteLevel(decoders.get(0)),
                "its decoder is neither ByteLevel nor ByteFallback");
        normalizers.forEach(step -> check(is(step, "NFC"), "its normalizer is " + type(step)));
        int last = preTokenizers.size() - 1;
        check(last >= 0 && isByteLevel(preTokenizers.get(last)), "its pre_tokenizer does not end with ByteLevel");
        List<String> patterns = new ArrayList<>();
        preTokenizers.subList(0, last).forEach(step -> patterns.add(pattern(step)));
        boolean useRegex = preTokenizers.get(last).path("use_regex").asBoolean(true);
        if (useRegex) {
            patterns.add(SplitPatterns.GPT2);
        }
        PrefixSpace prefix = PrefixSpace.NOWHERE;
        if (preTokenizers.get(last).path("add_prefix_space").booleanValue()) {
            check(last == 0 || !useRegex, "its pre_tokenizer adds spaces between two patterns");
            prefix = useRegex ? PrefixSpace.BEFORE_TEXT : PrefixSpace.BEFORE_WORD;
        }
        Normalizer normalizer = normalizers.isEmpty() ? Normalizer.NONE : Normalizer.NFC;
        return new Options(Spelling.BYTES, normalizer, split(patterns), prefix, ignoresMerges(), false);
    }

    private static boolean isByteLevel(JsonNode step) {
        return is(step, "ByteLevel")
                && step.path("add_prefix_space").isBoolean()
                && step.path("trim_offsets").isBoolean();
    }

    /** Keeping only the matches equals isolating them if the pattern covers every text. All but the digit do. */
    private static String pattern(JsonNode step) {
        if (is(step, "Digits") && step.path("individual_digits").booleanValue()) {
            return SplitPatterns.DIGIT;
        }
        check(is(step, "Split"), "its pre_tokenizer has the step " + type(step));
        String pattern = step.path("pattern").path("Regex").asText();
        boolean inverted = step.path("invert").booleanValue();
        check(
                step.path("invert").isBoolean()
                        && has(step, "behavior", inverted ? "Removed" : "Isolated")
                        && !(inverted && pattern.equals(SplitPatterns.DIGIT)),
                "its Split does not isolate the matches");
        return pattern;
    }

    private static WordSplit split(List<String> patterns) {
        check(!patterns.isEmpty(), "its pre_tokenizer has no pattern");
        for (WordSplit candidate : WordSplit.values()) {
            if (candidate.patterns().equals(patterns)) {
                return candidate;
            }
        }
        throw new UnsupportedDefinition(
                patterns.size() == 1 ? "it splits with a pattern of its own" : "it splits with a sequence of its own");
    }

    private Options sentencePiece() {
        check(model.path("byte_fallback").booleanValue(), "its model has no byte_fallback");
        check(!ignoresMerges(), "its model has ignore_merges, and is not byte-level");
        Normalizer normalizer = metaspaceNormalizer();
        PrefixSpace prefix = PrefixSpace.NOWHERE;
        if (normalizer == Normalizer.NONE) {
            check(
                    preTokenizers.size() == 1 && is(preTokenizers.get(0), "Metaspace"),
                    "neither its normalizer nor a single Metaspace step replaces spaces");
            prefix = metaspacePrefix(preTokenizers.get(0));
        } else {
            preTokenizers.forEach(step -> check(splitsAtSpaces(step), "its pre_tokenizer has the step " + type(step)));
        }
        return new Options(Spelling.CHARACTERS, normalizer, WordSplit.NONE, prefix, false, stripsDecodedSpace());
    }

    private Normalizer metaspaceNormalizer() {
        if (normalizers.isEmpty()) {
            return Normalizer.NONE;
        }
        boolean prepends = is(normalizers.get(0), "Prepend") && has(normalizers.get(0), "prepend", METASPACE);
        int last = normalizers.size() - 1;
        check(
                last == (prepends ? 1 : 0) && replaces(normalizers.get(last), " ", METASPACE),
                "its normalizer is "
                        + String.join(
                                ", ",
                                normalizers.stream().map(EncoderSteps::type).toList()));
        return prepends ? Normalizer.PREFIXED_METASPACE : Normalizer.METASPACE;
    }

    /** Gemma has such a step. It does nothing, because the normalizer has replaced all spaces. */
    private static boolean splitsAtSpaces(JsonNode step) {
        return is(step, "Split")
                && has(step.path("pattern"), "String", " ")
                && has(step, "behavior", "MergedWithPrevious")
                && isFalse(step.path("invert"));
    }

    private static PrefixSpace metaspacePrefix(JsonNode step) {
        check(has(step, "replacement", METASPACE), "its Metaspace step has another replacement than U+2581");
        check(isFalse(step.path("split")), "its Metaspace step splits the text");
        String scheme = step.path("prepend_scheme").asText("always");
        check(
                scheme.equals("never") || !isFalse(step.path("add_prefix_space")),
                "the add_prefix_space of its Metaspace step contradicts the prepend_scheme");
        return switch (scheme) {
            case "always" -> PrefixSpace.BEFORE_TEXT;
            case "first" -> PrefixSpace.AT_START;
            case "never" -> PrefixSpace.NOWHERE;
            default -> throw new UnsupportedDefinition("its prepend_scheme is " + scheme);
        };
    }

    private boolean stripsDecodedSpace() {
        boolean strips = decoders.size() == 4 && stripsOneSpace(decoders.get(3));
        check(
                decoders.size() == (strips ? 4 : 3)
                        && replaces(decoders.get(0), METASPACE, " ")
                        && is(decoders.get(1), "ByteFallback")
                        && is(decoders.get(2), "Fuse"),
                "its decoder is not Replace, ByteFallback and Fuse, with an optional Strip of one space");
        return strips;
    }

    private static boolean stripsOneSpace(JsonNode step) {
        return is(step, "Strip")
                && has(step, "content", " ")
                && step.path("start").asInt(-1) == 1
                && step.path("stop").asInt(-1) == 0;
    }

    private boolean ignoresMerges() {
        return model.path("ignore_merges").asBoolean(false);
    }

    private static boolean replaces(JsonNode step, String text, String replacement) {
        return is(step, "Replace") && has(step.path("pattern"), "String", text) && has(step, "content", replacement);
    }

    private static boolean is(JsonNode step, String type) {
        return has(step, "type", type);
    }

    private static boolean has(JsonNode step, String key, String value) {
        return value.equals(step.path(key).textValue());
    }

    private static boolean isFalse(JsonNode value) {
        return value.isBoolean() && !value.booleanValue();
    }

    private static String type(JsonNode step) {
        return step.path("type").asText("of no type");
    }
}
