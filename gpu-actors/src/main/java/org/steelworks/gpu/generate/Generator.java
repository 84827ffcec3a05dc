package org.steelworks.gpu.generate;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;

/** Generates one sequence at a time. The output depends only on the weights, prompt and request. Device thread only. */
public final class Generator {
    /**
     * A generation request.
     *
     * @param maxNewTokens the maximum number of tokens to generate. 0 only scores the prompt.
     * @param sampling the sampling settings
     * @param stopIds the tokens that end generation. They are included in the output.
     * @param topLogProbs the number of top log-probabilities per generated token, or negative for no log-probabilities
     * @param promptTopLogProbs the same for the prompt tokens
     * @param filter restricts the tokens. A request with a filter can be used for only one sequence.
     * @param earlierDraws the number of tokens that earlier turns have sampled with the same seed
     */
    public record Request(
            int maxNewTokens,
            Sampling sampling,
            Set<Integer> stopIds,
            int topLogProbs,
            int promptTopLogProbs,
            Optional<TokenFilter> filter,
            int earlierDraws) {
        public Request {
            if (maxNewTokens < (promptTopLogProbs < 0 ? 1 : 0)) {
                throw new IllegalArgumentException("max_new_tokens " + maxNewTokens + " must be at least 1");
            }
            stopIds = Set.copyOf(stopIds);
        }

        /** Creates a request whose random numbers start at the beginning. */
        public Request(
                int maxNewTokens,
                Sampling sampling,
                Set<Integer> stopIds,
                int topLogProbs,
                int promptTopLogProbs,
                Optional<TokenFilter> filter) {
            this(maxNewTokens, sampling, stopIds, topLogProbs, promptTopLogProbs, filter, 0);
        }

        /** Returns a copy whose random numbers continue after those of so many tokens. */
        public Request afterDraws(int draws) {
            return new Request(maxNewTokens, sampling, stopIds, topLogProbs, promptTopLogProbs, filter, draws);
        }

        /** Creates a request without a token filter. */
        public Request(
                int maxNewTokens, Sampling sampling, Set<Integer> stopIds, int topLogProbs, int promptTopLogProbs) {
            this(maxNewTokens, sampling, stopIds, topLogProbs, promptTopLogProbs, Optional.empty());
        }

        /** Creates a request without log-probabilities or a token filter. */
        public Request(int maxNewTokens, Sampling sampling, Set<Integer> stopIds) {
            this(maxNewTokens, sampling, stopIds, -1, -1);
        }
    }

    /** Receives each token as soon as it is generated. Returning false stops generation. */
    @FunctionalInterface
    public interface TokenListener {
        /** Never stops generation. */
        TokenListener NEVER_STOP = token -> true;

        boolean onToken(Completion.Token token);
    }

    /** Collects the tokens and the outcome for the blocked caller. */
    private static final class Collector implements GenerationListener {
        private final TokenListener listener;
        private final List<Completion.Token> tokens = new ArrayList<>();
        private Completion completion;
        private RuntimeException failure;

        private Collector(TokenListener listener) {
            this.listener = listener;
        }

        @Override
        public boolean onToken(Completion.Token token) {
            tokens.add(token);
            return listener.onToken(token);
        }

        @Override
        public void onEnd(Completion.FinishReason finishReason) {
            completion = new Completion(tokens, finishReason);
        }

        @Override
        public void onFailure(RuntimeException cause) {
            failure = cause;
        }
    }

    private final Decoder<?> decoder;

    /** The decoder's prefix cache is reused across prompts. The caller must clear it when done. */
    public Generator(Decoder<?> decoder) {
        this.decoder = decoder;
    }

    /** Generates a completion of {@code prompt}. */
    public Completion generate(int[] prompt, Request request, TokenListener listener, BooleanSupplier cancelled) {
        Collector collector = new Collector(listener);
        BatchGenerator<?> batch = new BatchGenerator<>(decoder, 1);
        batch.add(prompt, request, collector, cancelled);
        while (batch.activeCount() > 0) {
            batch.advance();
        }
        if (collector.failure != null) {
            throw collector.failure;
        }
        return collector.completion;
    }
}
