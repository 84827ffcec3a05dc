package org.steelworks.text.ngram;

import java.nio.charset.StandardCharsets;
import java.util.function.ToDoubleFunction;
import org.steelworks.text.PythonCharacters;
import org.steelworks.text.piece.SentencePieces;

/**
 * Computes a text's perplexity under an n-gram model over SentencePiece tokens. The tokens are joined with spaces and
 * split into lines like Python's {@code str.splitlines}. The result is {@code 10^(-s / n)}, where s is the sum of the
 * lines' scores, and n is the number of words plus one per line. A text without tokens scores 0. Immutable and
 * thread-safe.
 */
public record TextPerplexity(SentencePieces pieces, LanguageModel model) implements ToDoubleFunction<String> {

    @Override
    public double applyAsDouble(String text) {
        String joined = pieces.encodeJoined(text);
        double score = 0;
        long tokenCount = 0;
        for (int start = 0; start < joined.length(); ) {
            int end = start;
            while (end < joined.length() && !PythonCharacters.isLineEnd(joined.charAt(end))) {
                end++;
            }
            byte[] line = joined.substring(start, end).getBytes(StandardCharsets.UTF_8);
            score += model.score(line, line.length);
            tokenCount += words(joined, start, end) + 1;
            start = joined.startsWith("\r\n", end) ? end + 2 : end + 1;
        }
        // Not Math.pow, which may differ between machines in the last bit.
        return tokenCount == 0 ? 0 : StrictMath.pow(10, -score / tokenCount);
    }

    private static long words(String text, int from, int to) {
        long words = 0;
        boolean inWord = false;
        for (int i = from; i < to; i++) {
            boolean space = PythonCharacters.isSpace(text.charAt(i));
            words += inWord || space ? 0 : 1;
            inWord = !space;
        }
        return words;
    }
}
