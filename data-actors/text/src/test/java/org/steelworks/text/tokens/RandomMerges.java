package org.steelworks.text.tokens;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.steelworks.text.bpe.ByteAlphabet;

/**
 * Gives a definition merges of random neighbors in a sample. They cross the boundaries of words and characters, so a wrong
 * cut changes the IDs. A fifth of them are out of order, as in converted vocabularies.
 */
final class RandomMerges {
    private static final int MAX_TOKEN_LENGTH = 12;

    private RandomMerges() {}

    /** Adds merges to a byte-level definition. */
    static ObjectNode ofBytes(ObjectNode definition, String sample, int count, Random random) {
        List<String> symbols = new ArrayList<>();
        for (byte value : sample.getBytes(StandardCharsets.UTF_8)) {
            symbols.add(Character.toString(ByteAlphabet.character(value)));
        }
        return add(definition, symbols, count, random);
    }

    /** Adds merges to a SentencePiece-like definition, and the characters that they need. */
    static ObjectNode ofCharacters(ObjectNode definition, String sample, int count, Random random) {
        List<String> symbols = new ArrayList<>();
        sample.replace(' ', '▁').codePoints().forEach(character -> symbols.add(Character.toString(character)));
        return add(definition, symbols, count, random);
    }

    private static ObjectNode add(ObjectNode definition, List<String> sample, int count, Random random) {
        ObjectNode vocabulary = (ObjectNode) definition.at("/model/vocab");
        List<List<String>> pairs = new ArrayList<>();
        List<String> symbols = sample;
        while (pairs.size() < count) {
            int at = random.nextInt(symbols.size() - 1);
            String left = symbols.get(at);
            String right = symbols.get(at + 1);
            if ((left + right).length() <= MAX_TOKEN_LENGTH) {
                for (String token : List.of(left, right, left + right)) {
                    vocabulary.put(token, vocabulary.path(token).asInt(vocabulary.size()));
                }
                pairs.add(List.of(left, right));
                symbols = merged(symbols, left, right);
            }
        }
        for (int i = 0; i < count / 10; i++) {
            Collections.swap(pairs, random.nextInt(count), random.nextInt(count));
        }
        ArrayNode merges = ((ObjectNode) definition.path("model")).putArray("merges");
        pairs.forEach(pair -> merges.addArray().add(pair.get(0)).add(pair.get(1)));
        TestTokenizerDefinitions.renumberAddedTokens(definition);
        return definition;
    }

    private static List<String> merged(List<String> symbols, String left, String right) {
        List<String> merged = new ArrayList<>(symbols.size());
        for (String symbol : symbols) {
            int last = merged.size() - 1;
            if (symbol.equals(right) && last >= 0 && merged.get(last).equals(left)) {
                merged.set(last, left + right);
            } else {
                merged.add(symbol);
            }
        }
        return merged;
    }
}
