package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.steelworks.text.bpe.MergeList;
import org.steelworks.text.bpe.Vocabulary;

/**
 * Compares what the ids of two tokenizers mean. Unlike {@link Tokenizer#digest}, it ignores which tokens end or pad a
 * text, in which a base model and its chat model often differ.
 */
public final class TokenizerDifference {
    private static final int MAX_SHOWN_CHARACTERS = 60;

    private TokenizerDifference() {}

    /** Describes the first difference between the tokenizers in two folders, or returns empty if there is none. */
    public static Optional<String> between(Path first, Path second) throws IOException {
        TokenizerDefinition one = TokenizerDefinition.read(first);
        TokenizerDefinition other = TokenizerDefinition.read(second);
        return tokens(textsById(one), textsById(other))
                .or(() -> merges(one.merges(), other.merges()))
                .or(() -> steps(DefinitionForms.canonical(one.frame()), DefinitionForms.canonical(other.frame())));
    }

    /** Returns a token's text for a message: in quotation marks, escaped and shortened. */
    public static String quoted(String text) {
        boolean fits = text.codePointCount(0, text.length()) <= MAX_SHOWN_CHARACTERS;
        String shown = fits ? text : text.substring(0, text.offsetByCodePoints(0, MAX_SHOWN_CHARACTERS)) + "…";
        return TextNode.valueOf(shown).toString().replaceAll("\\p{Cc}", "?");
    }

    private static Map<Integer, String> textsById(TokenizerDefinition definition) {
        Map<Integer, String> texts = new HashMap<>();
        Vocabulary vocabulary = definition.vocabulary();
        for (int index = 0; index < vocabulary.size(); index++) {
            texts.put(vocabulary.idOf(index), vocabulary.text(index));
        }
        for (JsonNode token : definition.frame().path("added_tokens")) {
            texts.put(token.path("id").asInt(), token.path("content").asText());
        }
        return texts;
    }

    private static Optional<String> tokens(Map<Integer, String> one, Map<Integer, String> other) {
        return Stream.concat(one.keySet().stream(), other.keySet().stream())
                .filter(id -> !Objects.equals(one.get(id), other.get(id)))
                .min(Integer::compare)
                .map(id -> contrast("token " + id, one.get(id), other.get(id)));
    }

    private static Optional<String> merges(MergeList one, MergeList other) {
        return IntStream.range(0, Math.max(one.size(), other.size()))
                .filter(rank -> !Objects.equals(merge(one, rank), merge(other, rank)))
                .mapToObj(rank -> contrast("merge " + (rank + 1), merge(one, rank), merge(other, rank)))
                .findFirst();
    }

    private static String merge(MergeList merges, int rank) {
        return rank < merges.size() ? merges.text(rank) : null;
    }

    private static Optional<String> steps(JsonNode one, JsonNode other) {
        return List.of("normalizer", "pre_tokenizer").stream()
                .filter(step -> !one.path(step).equals(other.path(step)))
                .map(step -> "their " + step + " differs")
                .findFirst();
    }

    private static String contrast(String subject, String one, String other) {
        return subject + " is " + (one == null ? "absent" : quoted(one)) + " in the first and "
                + (other == null ? "absent" : quoted(other)) + " in the second";
    }
}
