package org.steelworks.gpu.generate;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The tokens and sampling state of one sequence in a {@link BatchGenerator}. Device thread only. */
final class DecodeState {
    /** New tokens that fit before the array grows. */
    private static final int INITIAL_CAPACITY = 64;

    final Generator.Request request;
    final GenerationListener listener;
    final BooleanSupplier cancelled;
    private final int promptLength;
    private final int tokenLimit;
    private int[] tokens;
    private int length;

    /** @param tokenLimit the maximum number of tokens to generate */
    DecodeState(
            int tokenLimit,
            int[] prompt,
            Generator.Request request,
            GenerationListener listener,
            BooleanSupplier cancelled) {
        this.promptLength = prompt.length;
        this.tokenLimit = tokenLimit;
        this.request = request;
        this.listener = listener;
        this.cancelled = cancelled;
        this.tokens = Arrays.copyOf(prompt, prompt.length + Math.min(tokenLimit, INITIAL_CAPACITY));
        this.length = prompt.length;
    }

    /** The input token of the next decoding step. */
    int lastToken() {
        return tokens[length - 1];
    }

    /** Returns the sampling of the next token. Any thread may run it, before this object is used again. */
    Supplier<Completion.Token> sampling(float[] logits) {
        // Sequences with one grammar share its caches.
        BitSet allowed = request.filter().map(TokenFilter::allowed).orElse(null);
        return () -> {
            int generated = length - promptLength;
            int[] context = Arrays.copyOf(tokens, length);
            int draw = request.earlierDraws() + generated;
            int id = allowed == null
                    ? SamplingRule.next(logits, context, request.sampling(), generated, draw)
                    : SamplingRule.next(logits, context, request.sampling(), generated, draw, allowed);
            return new Completion.Token(
                    id,
                    request.topLogProbs() < 0
                            ? Optional.empty()
                            : Optional.of(TopLogProbs.of(logits, id, request.topLogProbs())));
        };
    }

    /** Appends a token and passes it to the listener. Returns the finish reason if the sequence ends with it. */
    Optional<Completion.FinishReason> append(Completion.Token token) {
        int generated = length - promptLength;
        int id = token.id();
        TokenFilter filter = request.filter().orElse(null);
        if (length == tokens.length) {
            tokens = Arrays.copyOf(tokens, 2 * length);
        }
        tokens[length++] = id;
        boolean keepGoing = listener.onToken(token);
        if (request.stopIds().contains(id) || (filter != null && filter.accept(id))) {
            return Optional.of(Completion.FinishReason.STOP_TOKEN);
        }
        if (!keepGoing) {
            return Optional.of(Completion.FinishReason.LISTENER);
        }
        return generated + 1 < tokenLimit ? Optional.empty() : Optional.of(limitReason());
    }

    /** The finish reason when the token limit is reached. */
    Completion.FinishReason limitReason() {
        return tokenLimit == request.maxNewTokens()
                ? Completion.FinishReason.LENGTH
                : Completion.FinishReason.MAX_POSITIONS;
    }
}
