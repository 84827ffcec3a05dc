package org.steelworks.ops.run.export;

import static org.steelworks.ops.run.export.PreTokenizerRule.steps;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.steelworks.checkpoint.gguf.GgufSegmentation;
import org.steelworks.checkpoint.gguf.GgufVocabulary.Kind;
import org.steelworks.checkpoint.gguf.GgufVocabulary.Token;

/**
 * Converts the {@code tokenizer.json} form of a SentencePiece BPE tokenizer into the form that llama.cpp reads.
 *
 * @param folder the tokenizer's folder, for error messages
 * @param warnings receives a warning for each case in which llama.cpp would produce different token ids
 */
record SentencePieceRule(JsonNode definition, Path folder, Consumer<String> warnings) {

    private static final String METASPACE = "▁";
    private static final Set<String> BYTE_TOKENS =
            IntStream.range(0, 256).mapToObj("<0x%02X>"::formatted).collect(Collectors.toUnmodifiableSet());

    /** Whether a tokenizer replaces spaces with "▁", as SentencePiece does. */
    static boolean applies(JsonNode definition) {
        return steps(definition.path("normalizer"), "normalizers").stream().anyMatch(SentencePieceRule::replacesSpaces)
                || steps(definition.path("pre_tokenizer"), "pretokenizers").stream()
                        .anyMatch(SentencePieceRule::isMetaspace);
    }

    /**
     * Returns the tokens with the byte fallback tokens marked as {@code BYTE} and the unknown token as {@code UNKNOWN}.
     * Gemma's added tokens for runs of spaces become {@code NORMAL}, because llama.cpp would print their "▁".
     */
    List<Token> classify(List<Token> tokens) {
        String unknown = definition.at("/model/unk_token").textValue();
        return tokens.stream()
                .map(token -> BYTE_TOKENS.contains(token.text()) ? new Token(token.text(), Kind.BYTE) : token)
                .map(token -> token.kind() == Kind.USER_DEFINED
                                && token.text().replace(METASPACE, "").isEmpty()
                        ? new Token(token.text(), Kind.NORMAL)
                        : token)
                .map(token -> token.text().equals(unknown) ? new Token(unknown, Kind.UNKNOWN) : token)
                .toList();
    }

    /**
     * Derives the token scores and whether a space is prepended to the text.
     *
     * @param tokens the result of {@link #classify}
     * @param keepsMerges whether the file has the merges beside the scores
     * @throws FormatException if llama.cpp cannot reproduce the tokenizer
     */
    GgufSegmentation segmentation(List<Token> tokens, List<String> merges, boolean keepsMerges) {
        PreTokenizerRule.requirePlainBpe(definition, folder);
        require(
                definition.at("/model/byte_fallback").asBoolean()
                        && tokens.stream()
                                        .filter(token -> token.kind() == Kind.BYTE)
                                        .count()
                                == BYTE_TOKENS.size(),
                "llama.cpp needs byte_fallback and the tokens <0x00> to <0xFF> in a SentencePiece tokenizer");
        require(!definition.at("/model/ignore_merges").asBoolean(), "llama.cpp has no ignore_merges for SentencePiece");
        Set<String> pieces = tokens.stream()
                .filter(token -> token.kind() == Kind.NORMAL)
                .map(Token::text)
                .collect(Collectors.toSet());
        warnAboutMissingMerges(pieces, new HashSet<>(merges));
        boolean prepends = normalizerPrepends();
        boolean metaspacePrepends = metaspacePrepends(pieces);
        return new GgufSegmentation.SentencePiece(
                scores(tokens, merges), prepends || metaspacePrepends, keepsMerges ? merges : List.of());
    }

    /**
     * Uses the negated merge rank as each token's score. transformers sorts merges by the merged token's score, so this
     * restores the original order.
     */
    private static List<Float> scores(List<Token> tokens, List<String> merges) {
        Map<String, Integer> ranks = new HashMap<>();
        merges.forEach(pair -> ranks.putIfAbsent(pair.replace(" ", ""), ranks.size()));
        return tokens.stream()
                .map(token -> (float) -ranks.getOrDefault(token.text(), ranks.size()))
                .toList();
    }

    private void warnAboutMissingMerges(Set<String> pieces, Set<String> merges) {
        long unlisted = pieces.stream()
                .filter(piece -> IntStream.range(1, piece.length()).anyMatch(splitIndex -> {
                    String left = piece.substring(0, splitIndex);
                    String right = piece.substring(splitIndex);
                    return pieces.contains(left) && pieces.contains(right) && !merges.contains(left + " " + right);
                }))
                .count();
        if (unlisted > 0) {
            warnings.accept("llama.cpp joins any two pieces that form a token, so it may split some words differently;"
                    + " tokens with a pair that the tokenizer's merges do not list: " + unlisted);
        }
    }

    private boolean normalizerPrepends() {
        boolean prepends = false;
        for (JsonNode step : steps(definition.path("normalizer"), "normalizers")) {
            if (!prepends && fieldEquals(step, "type", "Prepend") && fieldEquals(step, "prepend", METASPACE)) {
                prepends = true;
            } else {
                require(
                        replacesSpaces(step),
                        "llama.cpp does not apply its normalizer "
                                + step.path("type").asText());
            }
        }
        if (prepends
                && definition.path("added_tokens").findValues("normalized").stream()
                        .anyMatch(JsonNode::asBoolean)) {
            warnings.accept(
                    "GGUF cannot store the setting normalized of added tokens, so llama.cpp gives other ids next to them");
        }
        return prepends;
    }

    private boolean metaspacePrepends(Set<String> pieces) {
        boolean prepends = false;
        for (JsonNode step : steps(definition.path("pre_tokenizer"), "pretokenizers")) {
            if (splitsAtReplacedSpaces(step)) {
                continue;
            }
            require(isMetaspace(step), "llama.cpp does not have its pre_tokenizer step " + step);
            require(
                    !step.path("split").asBoolean(true)
                            || pieces.stream().noneMatch(piece -> piece.lastIndexOf(METASPACE) > 0),
                    "its Metaspace step splits text at spaces, and llama.cpp would join pieces across them");
            if (step.path("add_prefix_space").asBoolean(true) && !fieldEquals(step, "prepend_scheme", "never")) {
                prepends = true;
                warnings.accept(
                        "unlike this tokenizer, llama.cpp adds a space before a text that already starts with one"
                                + (fieldEquals(step, "prepend_scheme", "first") ? ", and after each special token" : "")
                                + "; send token ids to llama.cpp if a prompt must be exact");
            }
        }
        return prepends;
    }

    /** Gemma has such a step. It never finds a space, because the normalizer has replaced them all. */
    private boolean splitsAtReplacedSpaces(JsonNode step) {
        return fieldEquals(step, "type", "Split")
                && fieldEquals(step.path("pattern"), "String", " ")
                && !step.path("invert").asBoolean()
                && steps(definition.path("normalizer"), "normalizers").stream()
                        .anyMatch(SentencePieceRule::replacesSpaces);
    }

    private static boolean replacesSpaces(JsonNode step) {
        return fieldEquals(step, "type", "Replace")
                && fieldEquals(step.path("pattern"), "String", " ")
                && fieldEquals(step, "content", METASPACE);
    }

    private static boolean isMetaspace(JsonNode step) {
        return fieldEquals(step, "type", "Metaspace") && fieldEquals(step, "replacement", METASPACE);
    }

    private static boolean fieldEquals(JsonNode step, String key, String value) {
        return step.path(key).asText().equals(value);
    }

    private void require(boolean supported, String reason) {
        if (!supported) {
            throw PreTokenizerRule.unsupportedError(folder, reason);
        }
    }
}
