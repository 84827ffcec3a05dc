package org.steelworks.data.tokenizer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.data.pack.DocumentTexts;
import org.steelworks.text.tokens.Tokenizer;

/** Compares the token counts of several tokenizers on the same documents, by writing system. */
public final class TokenRates {
    /** The limit per writing system. More text would barely change the result. */
    private static final long MAX_CHARACTERS = 5_000_000;

    /**
     * The totals for one writing system.
     *
     * @param characters the number of Unicode code points
     * @param tokens the token count for each tokenizer
     */
    public record Rate(String writingSystem, long documents, long characters, List<Long> tokens) {
        public Rate {
            tokens = List.copyOf(tokens);
        }
    }

    private static final class Sum {
        private long documents;
        private long characters;
        private final long[] tokens;

        Sum(int tokenizers) {
            tokens = new long[tokenizers];
        }
    }

    private final List<Tokenizer> tokenizers;
    private final Map<String, Sum> sums = new HashMap<>();

    private TokenRates(List<Tokenizer> tokenizers) {
        this.tokenizers = tokenizers;
    }

    /**
     * Encodes about the first five million characters of each writing system. The result is sorted by character count,
     * largest first.
     */
    public static List<Rate> of(List<Tokenizer> tokenizers, DocumentTexts texts, DocumentTexts.Progress progress)
            throws IOException {
        TokenRates rates = new TokenRates(tokenizers);
        texts.forEach(rates::add, progress);
        return rates.list();
    }

    private void add(String text) {
        Sum sum = sums.computeIfAbsent(WritingSystem.of(text), writingSystem -> new Sum(tokenizers.size()));
        if (sum.characters >= MAX_CHARACTERS || Tokenizer.unpairedSurrogate(text) >= 0) {
            return;
        }
        sum.documents++;
        sum.characters += text.codePointCount(0, text.length());
        for (int i = 0; i < tokenizers.size(); i++) {
            sum.tokens[i] += tokenizers.get(i).encode(text).length;
        }
    }

    private List<Rate> list() {
        List<Rate> rates = new ArrayList<>();
        sums.forEach((writingSystem, sum) -> rates.add(new Rate(
                writingSystem,
                sum.documents,
                sum.characters,
                Arrays.stream(sum.tokens).boxed().toList())));
        rates.sort(Comparator.comparingLong(Rate::characters).reversed().thenComparing(Rate::writingSystem));
        return rates;
    }
}
