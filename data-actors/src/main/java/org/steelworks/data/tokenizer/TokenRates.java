package org.steelworks.data.tokenizer;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.steelworks.data.pack.DocumentTexts;
import org.steelworks.text.tokens.Tokenizer;

/** How many tokens tokenizers need for the same documents, by the writing of these. */
public final class TokenRates {
    /** Of one writing; more text tells nothing new. */
    private static final long MOST_CHARACTERS = 5_000_000;

    /**
     * Documents of one writing.
     *
     * @param characters Unicode code points
     * @param tokens of each tokenizer
     */
    public record Rate(String writing, long documents, long characters, List<Long> tokens) {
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

    /** Encodes the documents of files, of each writing the first five million characters; the writing with most of them comes first. */
    public static List<Rate> of(List<Tokenizer> tokenizers, List<Path> in, DocumentTexts.Progress progress)
            throws IOException {
        TokenRates rates = new TokenRates(tokenizers);
        DocumentTexts.in(in).forEach(rates::add, progress);
        return rates.list();
    }

    private void add(String text) {
        Sum sum = sums.computeIfAbsent(Writing.of(text), writing -> new Sum(tokenizers.size()));
        if (sum.characters >= MOST_CHARACTERS || Tokenizer.unpairedSurrogate(text) >= 0) {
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
        sums.forEach((writing, sum) -> rates.add(new Rate(
                writing,
                sum.documents,
                sum.characters,
                Arrays.stream(sum.tokens).boxed().toList())));
        rates.sort(Comparator.comparingLong(Rate::characters).reversed().thenComparing(Rate::writing));
        return rates;
    }
}
