package org.steelworks.text.chat.sample;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.MatchResult;
import org.steelworks.text.chat.SpecialTokenMatcher;
import org.steelworks.text.chat.template.value.MarkedText;

/**
 * Tokenizes a segment of a sample in the context of the preceding text. Tokenization is independent on each side of a
 * special token, so only the text since the last special token is re-encoded. Thread-safe.
 */
public final class PieceEncoder {
    /** The initial number of characters to search backward for a special token. Most role headers are shorter. */
    private static final int INITIAL_LOOKBACK = 64;

    private final Function<MarkedText, int[]> encoder;
    private final SpecialTokenMatcher specialTokens;

    /**
     * A prefix that absorbs the space that SentencePiece tokenizers prepend. It is a line feed, or empty if not needed.
     */
    private final MarkedText dummyPrefix;

    /**
     * A tokenized segment.
     *
     * @param isTokenAligned false if tokenizing the full text would merge a token across the segment's start, and so give
     *     different ids
     */
    public record Piece(int[] ids, boolean isTokenAligned) {}

    public PieceEncoder(Function<MarkedText, int[]> encoder, SpecialTokenMatcher specialTokens) {
        this.encoder = encoder;
        this.specialTokens = specialTokens;
        MarkedText letter = MarkedText.of("a");
        MarkedText newline = MarkedText.of("\n");
        this.dummyPrefix = encodeAfter(newline, letter)
                        .filter(ids -> !Arrays.equals(ids, encoder.apply(letter)))
                        .isPresent()
                ? newline
                : MarkedText.of("");
    }

    /** Encodes the range {@code [from, to)} of the text. */
    public Piece encode(MarkedText text, int from, int to) {
        if (from == to) {
            return new Piece(new int[0], true);
        }
        MarkedText piece = text.substring(from, to);
        return encodeAfter(text.substring(lastSpecialTokenOffset(text, from), from), piece)
                .map(ids -> new Piece(ids, true))
                .orElseGet(
                        () -> new Piece(encodeAfter(dummyPrefix, piece).orElseGet(() -> encoder.apply(piece)), false));
    }

    private int lastSpecialTokenOffset(MarkedText text, int endOffset) {
        for (long lookback = INITIAL_LOOKBACK; ; lookback *= 8) {
            List<MatchResult> matches =
                    specialTokens.templateTokensIn(text, (int) Math.max(0, endOffset - lookback), endOffset);
            if (!matches.isEmpty()) {
                return matches.get(matches.size() - 1).start();
            }
            if (lookback >= endOffset) {
                return 0;
            }
        }
    }

    private Optional<int[]> encodeAfter(MarkedText prefix, MarkedText piece) {
        if (prefix.length() == 0) {
            return Optional.of(encoder.apply(piece));
        }
        int[] prefixIds = encoder.apply(prefix);
        int[] combinedIds = encoder.apply(prefix.plus(piece));
        int commonPrefixLength = Arrays.mismatch(prefixIds, combinedIds);
        return commonPrefixLength < 0 || commonPrefixLength == prefixIds.length
                ? Optional.of(Arrays.copyOfRange(combinedIds, prefixIds.length, combinedIds.length))
                : Optional.empty();
    }
}
